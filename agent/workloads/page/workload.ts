import { processes } from '../../base/host.ts';
import type { Role } from '../../runtime/contract/workload.ts';
import { askPage } from './health.ts';
import { pageService } from './operations.ts';

/** 10.42.255.1:80 */
export const PAGE = { address: 1, port: 80 } as const;

/** The cluster's status as a web page at 10.42.255.1, wherever the role is. */
export const page: Role = {
  name: 'page',
  placement: 'holder',
  service: pageService,
  serviceAddress: PAGE.address,
  ports: () => [
    { port: PAGE.port, protocol: 'tcp', audience: 'mesh', summary: 'status page', boundToMesh: true },
  ],
  units: ({ selfArgv: [program, ...rest], address = '', paths, leaseFile, fence }) => [
    {
      name: 'role-page',
      argv: [
        program,
        ...rest,
        'page',
        ...['--address', address],
        ...['--port', String(PAGE.port)],
        ...['--socket', paths.statusSocket],
        ...['--lease', leaseFile],
      ],
      // It has the socket of this run of the agent.
      configDigest: `${fence}.${processes.self().pid}`,
    },
  ],
  // An emulated machine with a lot to do takes more than the usual time to start a program of this size.
  startMs: 30_000,
  startsLast: true,
  canWait: true,
  health: ({ address = '' }) => askPage(address, PAGE.port),
};
