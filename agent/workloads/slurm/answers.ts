import { tcp } from '../../base/host.ts';

const ANSWER_MS = 5_000;

/** For the health of a role: true, or that the program does not answer at its port, and why. */
export async function answers(program: string, address: string, port: number): Promise<true | string> {
  const reason = await tcp.refusal(address, port, ANSWER_MS);
  return reason === undefined || `${program} does not answer: ${reason}`;
}
