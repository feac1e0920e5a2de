import * as path from 'node:path';
import { openCache } from '../cache.ts';
import type { PlanFlags } from '../definition/make-plan.ts';
import { humanSize } from '../definition/size.ts';
import { ENGINES, engineNamed } from '../engines.ts';
import { type BuildEvent, eventProgress } from '../events.ts';
import { COMMAND, clock, SUDO_COMMAND } from '../host.ts';
import { type BuiltImage, buildImages } from '../pipeline.ts';
import type { Progress } from '../progress.ts';
import { OUTPUT_FOLDER } from './clean.ts';
import type { Context, Register } from './context.ts';
import { BUILD_STOP_MS } from './interrupt.ts';
import { plansFor, withPlanOptions } from './plan-options.ts';
import { SIGN_KEY_FLAG, signKeyOfBuild } from './sign-flag.ts';

interface ImageFlags extends PlanFlags {
  readonly output: string;
  readonly engine: string;
  readonly signKey?: string;
  readonly force?: boolean;
}

export const registerImage: Register = (program, context) => {
  const command = withPlanOptions(program.command('image'))
    .description('build the image for one or more targets')
    .option('--output <folder>', 'the output folder', OUTPUT_FOLDER)
    .option('--engine <engine>', `how to install the packages: ${ENGINES.join(', ')}`, 'direct')
    .option(...SIGN_KEY_FLAG)
    .option('--force', 'replace existing files that clusteros-build did not write')
    .addHelpText(
      'after',
      `
Examples:
  ${COMMAND} image                       debian-13 or ubuntu-24.04, whichever matches this machine
  ${COMMAND} image --base debian-12
  ${COMMAND} image --target docker       for docker load; --target qcow2,docker makes both
  ${COMMAND} image --mirror http://mirror.lab.example/debian
  ${COMMAND} image --sign-key release.key
  ${COMMAND} image --json | jq -r 'select(.event == "artifact") | .file'

The artifact is dist/<name>-<base>-<arch>/<name>-<base>-<arch>.qcow2, with its bill of materials (.spdx.json),
SHA256SUMS and manifest.json next to it. Each other target has its own folder, such as
dist/<name>-<base>-<arch>-docker/.
`,
    );
  command.action((flags: ImageFlags) => image(context, flags));
};

async function image(context: Context, flags: ImageFlags): Promise<void> {
  context.stopWithin(BUILD_STOP_MS);
  const start = clock.monotonicMs();
  const engine = engineNamed(flags.engine);
  const plans = await plansFor(context, flags);
  const signKey = await signKeyOfBuild(context, flags.signKey, plans);
  const [plan] = plans;
  if (plan === undefined) throw new Error('no plan');
  const targets = plans.map(({ target }) => target);
  const { json } = context.globals();
  const emit = (event: BuildEvent) => context.emit(event);
  if (json) emit({ event: 'plan', name: plan.name, base: plan.base.name, engine, targets });
  else
    context.note(
      `building ${targets.join(', ')} from ${plan.base.name} (${plan.packages.length} packages requested), mirror ` +
        `${plan.apt.mirror}`,
    );
  const cache = await openCache();
  const build = (progress: Progress) =>
    buildImages(plans, {
      cache,
      output: path.resolve(flags.output),
      signal: context.signal,
      progress,
      engine,
      signKey,
      force: flags.force,
      onBuilt: ({ target, image: file, bytes, sha256, upToDate }) =>
        emit({ event: 'artifact', target, file, bytes, sha256, upToDate }),
    });
  const built = await (json ? build(eventProgress(emit)) : context.showSteps(build));
  const seconds = Number(((clock.monotonicMs() - start) / 1000).toFixed(1));
  // The first one's facts stand at the top: most builds have one.
  if (json) context.emit({ event: 'result', ...built[0], artifacts: built, seconds });
  else context.answer(undefined, () => summary(built, seconds));
}

function summary(built: readonly BuiltImage[], seconds: number): string {
  return [
    ...built.map(
      ({ target, image, bytes, packages, sha256, upToDate }) => `
${target.padEnd(8)} ${path.relative(process.cwd(), image)}
size     ${humanSize(bytes)}, ${packages.count} packages${upToDate ? '; already up to date' : ''}
sha256   ${sha256}`,
    ),
    built.every(({ upToDate }) => upToDate) ? '' : `Built in ${seconds.toFixed(1)} s.`,
    '',
    ...built.flatMap(({ target, image }) => {
      const next = NEXT[target]?.(path.relative(process.cwd(), image));
      return next === undefined ? [] : [`next     ${next}`];
    }),
  ].join('\n');
}

function rollOut(bundle: string): string {
  return `${COMMAND} rollout upgrade ${bundle}       onto the running nodes`;
}

/** What one does with a fresh artifact. */
const NEXT: Readonly<Partial<Record<string, (image: string) => string>>> = {
  qcow2: () => `${COMMAND} boot       start it in a virtual machine and get a shell`,
  docker: (image) => `${COMMAND} cluster up --image ${image}       five nodes under Docker`,
  usb: (image) => `${SUDO_COMMAND} flash DEVICE ${image}       onto a USB stick`,
  upgrade: rollOut,
  'upgrade-qcow2': rollOut,
};
