import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { matchesGolden } from '../../../qemu/golden.ts';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import { portTable } from '../../runtime/contract/ports.ts';
import type { Workload } from '../../runtime/contract/workload.ts';
import { WORKLOADS } from '../../workloads/workloads.ts';
import { renderFirewall } from './firewall.ts';

const FIREWALL = {
  ...{ enabled: true, lan: 'closed' as const },
  ...{ open: ['udp/53', 'tcp/80', 'tcp/80'], mesh_open: ['tcp/5000-5010'] },
};
const settings = { ...DEFAULT_SETTINGS, firewall: FIREWALL };
const RULES = renderFirewall(settings, portTable(settings, WORKLOADS));

test('the rules match the reviewed golden file', async () => {
  await matchesGolden(new URL('./testing/firewall.nft.golden', import.meta.url), RULES);
});

test('a workload opens its ports only where its settings allow it, and for its audience', () => {
  const batch: Workload = {
    name: 'page',
    placement: 'every',
    units: () => [],
    ports: () => [
      { port: '60001-63000', protocol: 'tcp', audience: 'mesh', summary: 'srun' },
      { port: 6819, protocol: 'tcp', audience: 'node', summary: 'accounting' },
    ],
  };
  const rules = (enabled: boolean) => {
    const page = { ...settings.workloads.page, enabled };
    const own = { ...settings, workloads: { ...settings.workloads, page } };
    return renderFirewall(own, portTable(own, [batch]));
  };
  assert.match(rules(true), /^\t\tiifname "wg0" tcp dport 60001-63000 accept comment "srun"$/m);
  assert.doesNotMatch(rules(true), /6819/);
  assert.doesNotMatch(rules(false), /srun/);
});

test('an adopted machine keeps its own ports, and what is for the mesh alone stays there', () => {
  const asIs = { ...settings, firewall: { ...FIREWALL, lan: 'as-is' as const } };
  const rules = renderFirewall(asIs, portTable(asIs, WORKLOADS));
  assert.match(rules, /hook input priority filter; policy accept;/);
  assert.match(rules, /^\t\tiifname "wg0" drop$/m);
  assert.match(rules, /^\t\tip daddr 10\.42\.0\.0\/16 drop$/m);
  assert.match(rules, /^\t\ttcp dport 6818 drop comment "jobs \(slurmd\)"$/m);
  assert.doesNotMatch(rules, /dport (22|80|9100|1024-65535) drop/);
  const { status, stderr } = spawnSync('unshare', ['--net', 'nft', '-f', '-'], {
    input: rules,
    encoding: 'utf8',
  });
  assert.equal(status, 0, stderr);
});

test('nft accepts the rules twice, keeps other tables, and shows one table of the agent', () => {
  const input = `table inet other {\n}\n${RULES}${RULES}list tables\n`;
  const { status, stdout, stderr } = spawnSync('unshare', ['--net', 'nft', '-f', '-'], {
    input,
    encoding: 'utf8',
  });
  assert.equal(status, 0, stderr);
  assert.equal(stdout, 'table inet other\ntable inet clusteros\n');
});

test("a user's server answers at the node's address, and only the system's at a service address", () => {
  const program = `
    process.setuid(Number(process.argv[1]));
    const ask = (host) => fetch('http://' + host + ':8000', { signal: AbortSignal.timeout(3000) }).then(() => 'answers', () => 'silent');
    require('node:http').createServer((_, response) => response.end()).listen(8000, async () => {
      console.log(await ask('10.42.0.7'), await ask('10.42.255.5'));
      process.exit();
    });`;
  const script =
    'ip link set lo up; for a in 0.7 255.5; do ip address add 10.42.$a/32 dev lo; done; nft -f - && exec "$@"';
  const served = (user) =>
    spawnSync('unshare', ['--net', 'sh', '-c', script, 'sh', process.execPath, '-e', program, user], {
      input: RULES,
      encoding: 'utf8',
    }).stdout;
  assert.equal(served('20000'), 'answers silent\n');
  assert.equal(served('900'), 'answers answers\n');
});
