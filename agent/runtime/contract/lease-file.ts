import * as z from 'zod';
import { files } from '../../base/host.ts';
import { parseValue } from '../../base/records/records.ts';

const LIMIT = 1_024;
const leaseDocument = z.object({ endsMs: z.number() });

/** Until when a role is held here, in ms since boot; 0 without a lease. @param file see `RoleContext.leaseFile` */
export async function leaseEndMs(file: string): Promise<number> {
  const found = await files.readLimited(file, LIMIT);
  return parseValue(leaseDocument, found?.bytes.toString('utf8') ?? '')?.endsMs ?? 0;
}
