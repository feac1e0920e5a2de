import { processes } from '../../base/host.ts';
import { BUILD, VERSION } from '../../base/version.ts';
import { type Context, type Options, printResult } from './context.ts';

export async function version(context: Context, options: Options): Promise<void> {
  const { node, arch } = processes.self();
  printResult(
    context,
    options,
    { version: VERSION, build: BUILD, node, arch },
    (it) => `node-agent ${it.version}+${it.build} (node ${it.node}, ${it.arch})`,
  );
}
