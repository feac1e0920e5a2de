/** A node in the hosts file. */
export interface HostEntry {
  readonly name: string;
  readonly address: string;
}

export const DOMAIN = 'clusteros.internal';
const BEGIN = '# BEGIN clusteros: the names of the mesh, written by node-agent';
const END = '# END clusteros';
/**
 * slurmctld asks for the name of 0.0.0.0 whenever it starts (24.11, seen), and where no DNS server answers it waits 10 s
 * for that.
 */
const NO_ADDRESS = `0.0.0.0 no-address.${DOMAIN}`;
const OURS = new RegExp(String.raw`^\d+\.\d+\.\d+\.\d+ ([a-z0-9-]+) \1\.${DOMAIN.replace('.', '\\.')}$`);

/**
 * The hosts file with the current block; everything else stays byte-identical. Pure.
 *
 * The block comes first: Debian gives a machine's own name the address 127.0.1.1 further down, and programs of a
 * cluster that ask for their own name must not be told that one.
 *
 * @param text the file now, one character for each byte
 * @param entries none removes the block
 */
export function withBlock(text: string, entries: readonly HostEntry[]): string {
  const rest = withoutBlock(text);
  return entries.length === 0 ? rest : `${renderBlock(entries)}${rest}`;
}

/** The block alone, sorted by name. Pure. */
export function renderBlock(entries: readonly HostEntry[]): string {
  const sorted = entries.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const lines = sorted.map(({ name, address }) => `${address} ${name} ${name}.${DOMAIN}`);
  return `${[BEGIN, ...lines, NO_ADDRESS, END].join('\n')}\n`;
}

/** A block without its end mark, after a power cut or an edit, never removes lines of others. */
function withoutBlock(text: string): string {
  const kept: string[] = [];
  let inside = false;
  for (const line of text.split('\n')) {
    if (line === BEGIN) inside = true;
    else if (line === END) inside = false;
    else if (!inside || !(OURS.test(line) || line === NO_ADDRESS)) {
      inside = false;
      kept.push(line);
    }
  }
  return kept.join('\n');
}
