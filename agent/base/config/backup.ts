import * as z from 'zod';

export const backupSchema = z.strictObject({});
