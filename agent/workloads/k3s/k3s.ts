import type { Workload } from '../../runtime/contract/workload.ts';
import { createK3sAgent } from './agent.ts';
import { createK3sApi } from './api.ts';
import { k3sService } from './operations.ts';
import { k3sRanges } from './ranges.ts';
import { createK3sServer } from './server.ts';

export const K3S_WORKLOADS: readonly Workload[] = [
  { ...createK3sServer(), service: k3sService, ranges: k3sRanges },
  createK3sAgent(),
  createK3sApi(),
];
