import type { CommandSet } from '../../interface/cli/command-row.ts';

export const SLURM_COMMANDS: CommandSet = {
  groups: { slurm: 'drain and resume SLURM nodes, and list lost jobs' },
  rows: [
    {
      name: 'slurm lost',
      summary: 'list the jobs that a controller crash removed from the queue, and their outcome',
      examples: ['sudo node-agent slurm lost', 'sudo node-agent slurm lost --json'],
      load: async () => (await import('./cli/queue.ts')).slurmLost,
    },
    {
      name: 'slurm drain',
      summary: 'stop scheduling jobs on a node; running jobs continue',
      args: '<node>',
      options: [
        ['--reason <text>', 'reason, shown by sinfo --list-reasons'],
        ['--wait', 'wait until its running jobs have finished'],
      ],
      examples: [
        'sudo node-agent slurm drain node-3 --reason "new disk"',
        'sudo node-agent slurm drain node-3 --reason "new disk" --wait',
      ],
      load: async () => (await import('./cli/queue.ts')).slurmDrain,
    },
    {
      name: 'slurm resume',
      summary: 'resume scheduling jobs on a drained or down node',
      args: '<node>',
      examples: ['sudo node-agent slurm resume node-3'],
      load: async () => (await import('./cli/queue.ts')).slurmResume,
    },
    {
      name: 'slurm submit-receipts',
      summary: 'submit jobs again after a crash of the controller, as their user; started by the agent',
      hidden: true,
      examples: ['sudo node-agent slurm lost'],
      load: async () => (await import('./cli/submit-receipts.ts')).submitReceipts,
    },
  ],
  finishWork: async (context, removal) => (await import('./cli/await-jobs.ts')).letJobsEnd(context, removal),
};
