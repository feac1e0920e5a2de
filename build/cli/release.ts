import * as path from 'node:path';
import manifest from '../../package.json' with { type: 'json' };
import { openCache } from '../cache.ts';
import type { PlanFlags } from '../definition/make-plan.ts';
import { COMMAND, files } from '../host.ts';
import { agentProgram, buildImages } from '../pipeline.ts';
import { assertMayRelease, changesOf, publishRelease } from '../release.ts';
import { OUTPUT_FOLDER } from './clean.ts';
import type { Context, Register } from './context.ts';
import { BUILD_STOP_MS } from './interrupt.ts';
import { plansFor, withPlanOptions } from './plan-options.ts';
import { SIGN_KEY_FLAG, signKeyOfBuild } from './sign-flag.ts';

interface ReleaseFlags extends PlanFlags {
  readonly output: string;
  readonly signKey?: string;
}

/** Unless --output names another place. */
export const RELEASE_FOLDER = path.join(OUTPUT_FOLDER, 'release');

const CHANGELOG = path.join(import.meta.dirname, '../../CHANGELOG.md');

export const registerRelease: Register = (program, context) => {
  withPlanOptions(program.command('release'), 'all')
    .description('build all targets and collect them in one release folder')
    .option('--output <folder>', 'the release folder; images are built next to it', RELEASE_FOLDER)
    .option(...SIGN_KEY_FLAG)
    .addHelpText(
      'after',
      `
Examples:
  ${COMMAND} release --sign-key release.key
  ${COMMAND} verify dist/release --key release.pub

The folder holds the artifacts with their SBOMs and manifests, the agent binary, the release notes,
SHA256SUMS and its signature. It appears only when everything is complete and verified.
`,
    )
    .action((flags: ReleaseFlags) => release(context, flags));
};

async function release(context: Context, flags: ReleaseFlags): Promise<void> {
  context.stopWithin(BUILD_STOP_MS);
  const { signal } = context;
  const folder = path.resolve(flags.output);
  await assertMayRelease(folder);
  const changes = changesOf(await files.readText(CHANGELOG), manifest.version);
  const plans = await plansFor(context, { ...flags, target: flags.target ?? 'all' });
  const signKey = await signKeyOfBuild(context, flags.signKey, plans);
  const cache = await openCache();
  const names = await context.showSteps(async (progress) => {
    const built = await buildImages(plans, { cache, output: path.dirname(folder), signal, progress });
    const agent = await agentProgram(cache, signal, () => undefined);
    const artifacts = built.map((image) => image.folder);
    return await progress.step('release', (report) =>
      publishRelease(folder, { artifacts, agent: agent.file, changes, signKey, signal, report }),
    );
  });
  context.answer({ folder, files: names, signed: signKey !== undefined }, () =>
    [`${path.relative('.', folder)}/`, ...names.map((name) => `  ${name}`)].join('\n'),
  );
}
