/**
 * The gateway for effects of the tools that run on the operator's machine: processes, files, network, clock.
 * Nothing else imports execa, undici or what Node has for these; a test holds us to that.
 */
export * as blockDevice from './host/block-device.ts';
export * as clock from './host/clock.ts';
export { COMMAND, SUDO_COMMAND } from './host/command-name.ts';
export { download } from './host/download.ts';
export { ENDS_WITH_US, IN_OWN_NAMESPACES } from './host/ends-with-us.ts';
export * as files from './host/files.ts';
export * as imageStream from './host/image-stream.ts';
export { withManual } from './host/manual-place.ts';
export * as network from './host/network.ts';
export * as places from './host/places.ts';
export {
  interrupted,
  pasteable,
  type RunOptions,
  type RunResult,
  run,
  shellWord,
  start,
  tryRun,
  which,
} from './host/process.ts';
export * as proxy from './host/proxy.ts';
export * as sourceFiles from './host/source-files.ts';
export * as thisMachine from './host/this-machine.ts';
