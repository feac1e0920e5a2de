import type { CommandSet } from '../../interface/cli/command-row.ts';

export const BACKUP_COMMANDS: CommandSet = { rows: [] };
