import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

/** What the lines print, with the limits in `a`. */
function printed(...lines) {
  const code = ['from clusteros_attempts import Attempts', 'a = Attempts()', ...lines].join('\n');
  const cwd = new URL('./files/usr/lib/clusteros/notebooks', import.meta.url);
  return execFileSync('python3', ['-B', '-c', code], { cwd, encoding: 'utf8' }).trim();
}

test('an account gets ten attempts in five minutes, from all addresses together', () => {
  const allowed = printed("print(*(at for at in range(302) if a.begin('anna', f'10.0.0.{at % 250}', at)))");
  assert.equal(allowed, '0 1 2 3 4 5 6 7 8 9 300 301');
});

test('an address or an IPv6 network gets a hundred attempts, for all accounts together', () => {
  for (const address of ['10.0.0.1', 'fd00::{at}']) {
    const flood = `sum(a.begin(at, f'${address}', 0) for at in range(150))`;
    assert.equal(printed(`print(${flood}, a.begin('ben', '10.0.0.2', 0))`), '100 True');
  }
});

test('a right password forgives only the attempts of its own account and address', () => {
  const left = printed(
    "for address in ['10.0.0.1', '10.0.0.2'] * 4: a.begin('anna', address, 0)",
    "a.succeeded('anna', '10.0.0.1'), a.succeeded('ben', '10.0.0.2')",
    "print(sum(a.begin('anna', '10.0.0.2', 0) for _ in range(20)))",
  );
  assert.equal(left, '6');
});
