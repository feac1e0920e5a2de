import { askAgent, type Context, type Options, printResult } from './context.ts';

/** @throws AgentError `agent.not-running` */
export async function graph(context: Context, options: Options): Promise<void> {
  const found = await askAgent<{ readonly text: string }>(context, '/v1/graph');
  printResult(context, options, found, ({ text }) => text.trimEnd());
}
