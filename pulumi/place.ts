/** What a node says of itself when it has found its place in the mesh, or in the whole cluster. Pure. */
import { sourceFiles } from '../build/host.ts';
import type { Program } from './on-node.ts';

/** Seconds; machines that have just started may still be looking for each other. */
const PATIENCE = 900;

const SCRIPT = sourceFiles.script(new URL('./await-place.sh', import.meta.url));

/** @param members how many nodes must be in one cluster; 0: this one must be in the mesh, and no more */
export function awaiting(members: number): Program {
  return { script: SCRIPT, args: [String(members), String(PATIENCE)] };
}

interface Place {
  readonly nodeId: string;
  readonly meshAddress: string;
  /** Of the cluster; empty before there is one. */
  readonly cluster: string;
}

export function placeIn(stdout: string): Place {
  const [nodeId = '', meshAddress = '', cluster = ''] = stdout.split('\n');
  return { nodeId, meshAddress, cluster };
}
