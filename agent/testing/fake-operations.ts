import { type Route, routeOf } from '../interface/api/routes.ts';
import { OPERATIONS } from '../program/operations.ts';

/**
 * The routes of all operations, with their real paths and request schemas, for an agent without a cluster.
 *
 * @param answer stands in for the handlers; `name` is `POST /v1/leave`
 */
export function fakeOperations(answer: (name: string, request: never) => unknown): Route[] {
  return OPERATIONS.map((operation) => {
    const handle = async (_deps, request) => answer(`${operation.method} ${operation.path}`, request);
    return routeOf({ ...operation, needs: [], handle }, {} as never);
  });
}
