import { test } from 'node:test';
import { matchesGolden } from '../../../qemu/golden.ts';
import { publicKeyOf } from '../../node/identity/ed25519.ts';
import { type ClusterKey, certificateKeys, keyInForce, keysInUse } from '../../node/identity/key-uses.ts';
import { fingerprint } from '../../node/identity/keys.ts';
import { createMemoryEtcd } from '../../testing/memory-etcd.ts';
import { type RotationHooks, rotationPass } from './rotation-pass.ts';
import { beginRotation, readAcks, readRotation } from './rotation-records.ts';

const OLD = Buffer.alloc(32, 1);
const VOTERS = ['alpha', 'bravo', 'charlie'];
const NAMES = [...VOTERS, 'delta'];
const idOf = (name: string) => name.charAt(0).toUpperCase().repeat(43);
const ALL = NAMES.map(idOf);

/** What the engines of a node do with its keys. */
function usesOf(held: ClusterKey): string {
  const words = (keys: readonly Buffer[]) => keys.map((key) => (key.equals(OLD) ? 'old' : 'new')).join('+');
  const { trusted, leaf } = certificateKeys(held);
  const [sends, reads] = [words([keyInForce(held)]), words(keysInUse(held))];
  return `sends ${sends}, reads ${reads}; etcd shows ${words([leaf])}, trusts ${words(trusted)}`;
}

/** Everything that happens in a rotation, a line each: alpha has the Raft leader, and delta has no vote. */
async function transcript(): Promise<string> {
  const lines = [`each node: ${usesOf({ current: OLD })}`];
  const etcd = createMemoryEtcd();
  const held = new Map<string, ClusterKey>(NAMES.map((name) => [name, { current: OLD }]));
  const privateKeyOf = (name: string) => Buffer.alloc(32, name);
  const recipients = NAMES.map((name) => ({
    id: idOf(name),
    meshKey: publicKeyOf('x25519', privateKeyOf(name)).toString('base64'),
  }));
  await beginRotation(etcd, recipients, OLD, (bytes) => Buffer.alloc(bytes, 3), new Date(0));

  const storeOf = (name: string): RotationHooks['store'] => {
    const now = () => held.get(name) ?? { current: OLD };
    const change = async (what: string, key: ClusterKey) => {
      held.set(name, key);
      lines.push(`  ${name} ${what}: ${usesOf(key)}`);
    };
    return {
      load: async () => now(),
      holdNext: (next) => change(`enters ${next.phase}`, { ...now(), next }),
      adopt: ({ key }) => change('replaces the old key', { ...now(), current: key, next: undefined }),
      forgetNext: () => change('forgets the next key', { ...now(), next: undefined }),
      reach: async (reached) => void held.set(name, { ...now(), reached }),
    };
  };

  let phase = '';
  const acks = new Set<string>();
  for (let quiet = 0; quiet <= NAMES.length; quiet += 1) {
    for (const name of NAMES) {
      const rotation = (await readRotation(etcd))?.rotation;
      const turn = NAMES.find((one) => idOf(one) === rotation?.turn);
      const now = `${rotation?.phase}${turn === undefined ? '' : `, the turn of ${turn}`}`;
      if (now !== phase) lines.push(`the cluster is in ${now}`);
      phase = now;
      const { moved } = await rotationPass(
        etcd,
        { store: storeOf(name), apply: async () => true, fingerprint },
        {
          id: idOf(name),
          meshPrivateKey: privateKeyOf(name),
          isVoter: VOTERS.includes(name),
          drives: name === 'alpha',
        },
        { alive: ALL, voters: VOTERS.map(idOf), quorum: true, timersChange: false },
      );
      if (moved) quiet = 0;
      const acknowledged = (await readAcks(etcd, rotation?.id ?? '')).get(idOf(name))?.phase;
      const line = `  ${name} acknowledges ${acknowledged}`;
      if (acknowledged !== undefined && !acks.has(line)) lines.push(line);
      acks.add(line);
    }
  }
  return `${lines.join('\n')}\n`;
}

test('a rotation of the cluster key, step by step', async () =>
  matchesGolden(new URL('testdata/rotation.txt', import.meta.url), await transcript()));
