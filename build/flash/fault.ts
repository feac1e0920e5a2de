import type { DeviceFault, FaultKind } from '../../agent/base/media/device.ts';
import { type ExitName, OperatorError } from '../errors.ts';
import { COMMAND } from '../host.ts';

const EXITS: Readonly<Partial<Record<FaultKind, ExitName>>> = {
  busy: 'usage',
  denied: 'usage',
  'too-small': 'usage',
};

/** What a device did wrong, with the exit code of `flash`. */
export function asOperatorError(fault: DeviceFault): OperatorError {
  return new OperatorError({
    code: `flash.${fault.kind}`,
    exit: EXITS[fault.kind] ?? 'storage',
    message: fault.message,
    // The agent shares these faults, and knows the builder only by its plain name.
    fix: fault.fix?.replace(/(?<=: )clusteros-build(?= )/, () => COMMAND),
    cause: fault,
  });
}
