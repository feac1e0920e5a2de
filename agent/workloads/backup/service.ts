import type { Service } from '../../runtime/contract/service.ts';

export const backupService: Service = { operations: [] };
