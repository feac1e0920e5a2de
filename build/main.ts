import { runProgram } from './cli/program.ts';
import { EXIT_CODES } from './errors.ts';

// A reader that stops early (`| head`) is not a failure: the build continues.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE') return;
  if (error.code !== 'ENOSPC' && error.code !== 'EDQUOT') throw error;
  process.stderr.write(
    'clusteros-build: cannot write the output: the disk is full\n  fix: free some space, or redirect it elsewhere\n',
  );
  process.once('exit', () => {
    process.exitCode = EXIT_CODES.storage.code;
  });
});

process.exitCode = await runProgram(process.argv.slice(2));
