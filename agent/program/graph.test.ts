import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { createLog } from '../base/log.ts';
import { serviceManager } from '../base/systemd.ts';
import { makeSandbox } from '../testing/sandbox.ts';
import { startCluster } from './assemble.ts';

const DOCUMENT = path.join(import.meta.dirname, '..', '..', 'docs/design/architecture.md');

test('docs/design/architecture.md shows the controllers as they are (else: copy what this prints)', async (t) => {
  const { paths, environment } = makeSandbox(t);
  // An agent that stops before its first pass.
  const { api, done } = await startCluster({
    ...{ paths, environment, log: createLog({ write: () => {} }), manager: serviceManager({}) },
    ...{ stop: AbortSignal.abort('SIGTERM'), again: () => {} },
  });
  await done;
  const [, shown] = /```mermaid\n(flowchart LR\n[\s\S]*?)```/.exec(readFileSync(DOCUMENT, 'utf8')) ?? [];
  const graph = api.graph?.();
  if (shown !== graph) t.diagnostic(graph ?? '');
  assert.equal(shown, graph);
});
