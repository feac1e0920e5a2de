import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Engine } from './engine.ts';
import { assertRunsPods } from './pods.ts';

const asked: string[] = [];

/** An engine whose trial prints this. */
function engine(stdout: string): Engine {
  const answer = async (args: readonly string[]) => {
    asked.push(args.join(' '));
    return { exitCode: 0, stdout, stderr: '' };
  };
  return { run: answer, try: answer };
}

test('pods are refused before any node is made, with what is missing', async () => {
  await assertRunsPods(engine(''), 'image:1');
  assert.match(asked[0] ?? '', /^run --rm --network none .*--cap-drop ALL .* image:1 -c /);
  assert.doesNotMatch(asked[0] ?? '', /privileged/);
  await assert.rejects(assertRunsPods(engine('k3s\nvxlan\n'), 'image:1'), { code: 'docker.no-k3s' });
  await assert.rejects(assertRunsPods(engine('vxlan\n'), 'image:1'), {
    code: 'docker.no-pods',
    fix: 'run: sudo modprobe vxlan',
  });
});
