/** What an upgrade would do to each node, before anything is written. */
import * as z from 'zod';
import { clock } from '../../base/host.ts';
import type { Header } from '../../node/slots/bundle.ts';
import { type Fit, fitOf, fitSchema, inspectionSchema, parseInspection } from '../../node/slots/fit.ts';
import { runningImage } from '../../node/slots/running-image.ts';
import type { Slots } from '../../node/slots/slots.ts';
import type { ServiceContext } from '../../runtime/contract/service.ts';
import { homeServerIn } from './node/controller.ts';
import { askLiving, defineQuestion, membersOf, type Question } from './survey.ts';

export const checkSchema = z.object({
  build: z.string(),
  nodes: z.array(
    fitSchema.extend({
      id: z.string(),
      name: z.string(),
      state: z.enum(['checked', 'current', 'off', 'skipped']),
    }),
  ),
  warnings: z.array(z.string()),
});
export type Check = z.infer<typeof checkSchema>;

/** Empty while the node is still looking: the peer channel waits only seconds. */
const findingSchema = z.object({
  build: z.string().optional(),
  leftOut: z.string().optional(),
  error: z.string().optional(),
  inspection: inspectionSchema.optional(),
});
type Finding = z.infer<typeof findingSchema>;

const LIMIT_MS = 180_000;
const SILENCES = 3;
const KEPT_MS = 20_000;
const SILENT = 'its agent does not answer, or is too old: run clusteros-build rollout agent';
const FITS: Fit = { refusals: [], losses: [] };

export function createCheck(
  context: ServiceContext,
  slots: Slots,
): (image: Header, skipped: readonly string[]) => Promise<Check> {
  const inspect = patiently(
    defineQuestion(context, 'upgrade-inspect', findingSchema, inBackground(context, slots)),
  );
  return async (image, skipped) => {
    const members = membersOf(context);
    const findings = await askLiving(
      members.filter(({ id }) => !skipped.includes(id)),
      inspect,
    );
    const nodes = members.map(({ id, name }): Check['nodes'][number] => {
      if (!findings.has(id)) return { id, name, state: skipped.includes(id) ? 'skipped' : 'off', ...FITS };
      const { build, leftOut, inspection, error = SILENT } = findings.get(id) ?? {};
      if (build === image.build) return { id, name, state: 'current', ...FITS };
      const fit = inspection
        ? fitOf(inspection, image)
        : { ...FITS, ...(leftOut ? { leftOut } : { refusals: [error] }) };
      return { id, name, state: 'checked', ...fit };
    });
    const server = members.find(({ id }) => id === homeServerIn(context));
    const warnings = [
      (context.get('consensus')?.voters.length ?? 0) < 3 &&
        'with fewer than three voters, the cluster starts no jobs while a voter restarts',
      server !== undefined && `programs that use home directories wait while ${server.name} restarts`,
    ];
    return { build: image.build, nodes, warnings: warnings.filter((it) => it !== false) };
  };
}

function inBackground({ paths }: ServiceContext, slots: Slots): () => Promise<Finding> {
  let last: { readonly finding: Finding; readonly untilMs: number } | undefined;
  return async () => {
    const { id, build, withoutSlots } = await runningImage(paths);
    if (withoutSlots !== undefined) return { build, leftOut: withoutSlots };
    if (last !== undefined && clock.monotonicMs() < last.untilMs) {
      const { finding } = last;
      if (finding.build !== undefined) last = undefined;
      return finding;
    }
    last = { finding: {}, untilMs: Number.POSITIVE_INFINITY };
    const found = (finding: Finding): void => {
      last = { finding: { build, ...finding }, untilMs: clock.monotonicMs() + KEPT_MS };
    };
    slots.inspect().then(
      (text) => found({ inspection: parseInspection(id, text) }),
      (error: Error) => found({ error: error.message }),
    );
    return {};
  };
}

function patiently(question: Question<Finding>): Question<Finding> {
  return async (id) => {
    const untilMs = clock.monotonicMs() + LIMIT_MS;
    for (let silences = 0; silences < SILENCES && clock.monotonicMs() < untilMs; await clock.pause(1_000)) {
      const finding = await question(id);
      if (finding?.build !== undefined) return finding;
      silences = finding === undefined ? silences + 1 : 0;
    }
    return undefined;
  };
}
