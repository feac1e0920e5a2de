import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { INSTALL_SETTINGS, SEED_FOLDER } from '../../agent/node/seed/names.ts';
import { AGENT_PATH } from '../../image-layers/agent/layer.ts';
import { AGENT_STATE } from '../../image-layers/base/state.ts';
import { PRINT_STATUS } from '../docker/agents.ts';
import { PACKAGE } from './adopt/package-scripts.ts';
import { HOST_KEY, INSTALLER, LIVE_SEED } from './install/initramfs.ts';
import { MARK } from './install/scripts.ts';
import { receivingShell, SENT } from './remote-program.ts';
import { filled, script } from './script.ts';

const FILES = globSync(['scripts/*', 'install/files/**/*.{service,conf}'], { cwd: import.meta.dirname });

function textOf(name: string): string {
  const file = FILES.find((it) => path.basename(it) === name) ?? assert.fail(`${name} does not exist`);
  return readFileSync(path.join(import.meta.dirname, file), 'utf8');
}

test('a script contains the scripts that it sources, and no opening comment', () => {
  const text = script('check.sh');
  assert.match(text, /^\nfact\(\) \{.*\nfact arch .*\nfact hostname /s);
  assert.doesNotMatch(text, /^(#|\. )/m);
});

test('no script sources a neighbour in a form that is left for the machine to find', () => {
  for (const file of FILES)
    assert.doesNotMatch(
      textOf(path.basename(file)).replace(/^\. \.\/[\w-]+\.sh$/gm, ''),
      /(^|\s)\. +"?\.\//,
      file,
    );
});

test('a value is inserted as it is, and a placeholder without one is an error', () => {
  assert.equal(filled('@A@ "$@" @B@', { A: "$& $' @B@", B: '' }), `$& $' @B@ "$@" `);
  assert.throws(() => script('receive.sh'), /no value for @SHA256@/);
});

test('the command that receives a file is one line, without a comment or a stray quote', () => {
  assert.match(receivingShell('0'.repeat(64)), /^exec \/bin\/sh -c '[^'\n]+' '[^'#\n]+'$/);
});

/** A text, and the files that must contain it. */
const SHARED: readonly (readonly [text: string, files: string])[] = [
  [SENT, 'receive.sh adopt-install.sh agent-replace.sh install-enter.sh'],
  [PRINT_STATUS.join(' '), 'node-facts.sh agent-compare.sh install-watch.sh'],
  [AGENT_PATH, 'agent-digest.sh kexec.conf'],
  [` ${PACKAGE}`, 'adopt-look.sh adopt-examine.sh adopt-install.sh adopt-remove.sh package-undivert.sh'],
  [`/var/lib/${PACKAGE}`, 'package-preinst.sh package-postrm.sh adopt-remove.sh'],
  ['.before-clusteros', 'package-preinst.sh package-undivert.sh'],
  [HOST_KEY, 'install-look.sh install-enter.sh install-boot.sh kexec.conf'],
  ['kexec/host-key', 'install-enter.sh install-boot.sh'],
  ['kexec/system.squashfs', 'install-enter.sh install-boot.sh'],
  [`${INSTALLER}/log`, 'install-stage.sh clusteros-installer-log@.service kexec.conf'],
  [`${INSTALLER}/sshd_config`, 'clusteros-installer-ssh.service'],
  [`'s/^${MARK}//p' ${LIVE_SEED}/meta-data`, 'install-stage.sh'],
  [`'s/^${MARK}//p' ${AGENT_STATE}/seed/meta-data`, 'install-stage.sh'],
  [`>${LIVE_SEED}/${SEED_FOLDER}/${INSTALL_SETTINGS}\n`, 'install-retry.sh'],
];

test('the scripts contain the values that they share with TypeScript and each other', () => {
  const lacking = SHARED.flatMap(([text, names]) =>
    names
      .split(' ')
      .filter((name) => !textOf(name).includes(text))
      .map((name) => `${name}: ${text}`),
  );
  assert.deepEqual(lacking, []);
});
