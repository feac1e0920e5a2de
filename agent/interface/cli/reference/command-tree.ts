/** A program of commander as plain data, for completion and man pages. Hidden commands and options are omitted. Pure. */
import type { Argument, Command, Option } from 'commander';

/** What may stand in the place of a value or an argument. */
export interface Values {
  readonly choices: readonly string[];
  readonly files: boolean;
}

interface OptionEntry {
  /** `-f`, `--follow` */
  readonly names: readonly string[];
  /** `--since <when>` */
  readonly term: string;
  readonly summary: string;
  /** The summary with choices and default. */
  readonly description: string;
  /** Undefined unless the next word is its value. */
  readonly value: Values | undefined;
}

export interface CommandEntry {
  /** The words after the program's name; none for the program itself. */
  readonly words: readonly string[];
  readonly usage: string;
  readonly summary: string;
  readonly commands: readonly { readonly name: string; readonly summary: string }[];
  readonly options: readonly OptionEntry[];
  /** Options of the commands above it, which it takes too. */
  readonly inherited: readonly OptionEntry[];
  readonly arguments: readonly { readonly term: string; readonly description: string }[];
  readonly values: Values;
  /** What `--help` prints after the options. */
  readonly epilogue: string;
}

/** Names of values that are paths. */
const PATH = /file|folder|dir|path|image|device|artifact|archive|volume|seed|iso|program|snapshot/i;
/** Values that a help text lists, and that commander does not check: `the base system: debian-13, debian-12`. */
const LISTED = /: ([\w.-]+(?:, [\w.-]+)+)(?:$|;| \()/;

/** The program, then its commands in the order of the help, each followed by its subcommands. */
export function commandTree(
  command: Command,
  words: readonly string[] = [],
  above: readonly OptionEntry[] = [],
): CommandEntry[] {
  const help = command.createHelp();
  const below = help.visibleCommands(command).filter((inner) => command.commands.includes(inner));
  const options = help.visibleOptions(command).map((option) => ({
    names: [option.short, option.long].filter((name) => name !== undefined),
    term: option.flags,
    summary: option.description,
    description: help.optionDescription(option),
    value: option.required || option.optional ? valuesOf([option]) : undefined,
  }));
  const inherited = above.filter(
    ({ names }) => !names.includes('--version') && !options.some((own) => own.names.at(-1) === names.at(-1)),
  );
  const entry: CommandEntry = {
    words,
    usage: command.usage(),
    summary: command.description(),
    commands: below.map((inner) => ({ name: inner.name(), summary: inner.description() })),
    options,
    inherited,
    arguments: help
      .visibleArguments(command)
      .map((argument) => ({ term: argument.name(), description: help.argumentDescription(argument) })),
    values: valuesOf(command.registeredArguments),
    epilogue: epilogueOf(command),
  };
  const passed = [...options, ...inherited];
  return [entry, ...below.flatMap((inner) => commandTree(inner, [...words, inner.name()], passed))];
}

function valuesOf(places: readonly (Argument | Option)[]): Values {
  const nameOf = (place: Argument | Option) =>
    'flags' in place ? place.flags.replace(/^[^<[]*/, '') : place.name();
  return {
    choices: places.flatMap(
      (place) => place.argChoices ?? LISTED.exec(place.description)?.[1]?.split(', ') ?? [],
    ),
    files: places.some((place) => place.argChoices === undefined && PATH.test(nameOf(place))),
  };
}

/** `addHelpText` keeps its text in a listener of this event. */
function epilogueOf(command: Command): string {
  const parts: string[] = [];
  const emitter = command as unknown as NodeJS.EventEmitter;
  emitter.emit('afterHelp', { error: false, command, write: (text: string) => parts.push(text) });
  return parts.join('').replace(/^\n+|\s+$/g, '');
}
