/**
 * Completion scripts. Each walks the typed words to a state, and looks up what may follow: `/token/create` for an
 * argument, `/token/create/-` for an option, `/token/create/--ttl` for its value. Pure.
 */
import type { CommandEntry } from './command-tree.ts';

export const SHELLS = ['bash', 'zsh', 'fish'] as const;
export type Shell = (typeof SHELLS)[number];

interface State {
  readonly keys: readonly string[];
  readonly words: readonly { readonly name: string; readonly summary: string }[];
  readonly files: boolean;
}

interface Table {
  readonly program: string;
  /** The program's name as part of a function's name. */
  readonly id: string;
  readonly commands: readonly string[];
  readonly withValue: readonly string[];
  readonly states: readonly State[];
}

export function completionScript(shell: Shell, program: string, tree: readonly CommandEntry[]): string {
  return { bash, zsh, fish }[shell](tableOf(program, tree));
}

function tableOf(program: string, tree: readonly CommandEntry[]): Table {
  const keyOf = (words: readonly string[]) => words.map((word) => `/${word}`).join('');
  const plain = (names: readonly string[]) => names.map((name) => ({ name, summary: '' }));
  const values = tree.flatMap(({ words, options, inherited }) =>
    [...options, ...inherited].flatMap(({ names, value }) => {
      const keys = names.map((name) => keyOf([...words, name]));
      return value === undefined ? [] : [{ keys, words: plain(value.choices), files: value.files }];
    }),
  );
  const others = tree.flatMap(({ words, commands, options, inherited, values: { choices, files } }) => [
    { keys: [keyOf(words)], words: [...commands, ...plain(choices)], files },
    {
      keys: [keyOf([...words, '-'])],
      words: [...options, ...inherited].flatMap(({ names, summary }) =>
        names.map((name) => ({ name, summary })),
      ),
      files: false,
    },
  ]);
  return {
    program,
    id: program.replaceAll('-', '_'),
    commands: tree.slice(1).map(({ words }) => keyOf(words)),
    withValue: values.flatMap(({ keys }) => keys),
    states: [...others, ...values].filter(({ words, files }) => files || words.length > 0),
  };
}

const quoted = (word: string) => `'${word.replaceAll("'", `'\\''`)}'`;
const anyOf = (keys: readonly string[]) => keys.map(quoted).join(' | ');

/** The body of the loop over the typed words, for bash and zsh. What follows `--` is another program's. */
function walk({ commands, withValue }: Table): string {
  return `    if [[ -n $option && $word != -* ]]; then
      option=
      continue
    fi
    option=
    case $state/$word in
      */--) return ;;
      ${anyOf(commands)}) state=$state/$word ;;
      ${anyOf(withValue)}) option=/$word ;;
    esac`;
}

/** Source: "Programmable Completion" in bash(1). */
function bash(table: Table): string {
  const cases = table.states.map(({ keys, words, files }) => {
    const names = quoted(words.map(({ name }) => name).join(' '));
    return `    ${anyOf(keys)}) words=${names}${files ? ' files=1' : ''} ;;`;
  });
  return `# bash completion for ${table.program}
_${table.id}() {
  local current=\${COMP_WORDS[COMP_CWORD]} state= option= words= files= word
  COMPREPLY=()
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    # bash makes three words of --option=value.
    [[ $word == = ]] && continue
${walk(table)}
  done
  [[ $current == = ]] && current=
  [[ $current == -* ]] && option=/-
  case $state$option in
${cases.join('\n')}
  esac
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
  [[ -z $files ]] || compopt -o default
}
complete -F _${table.id} ${table.program}
`;
}

/** For a folder of fpath, where the function needs the name of its file, or to be sourced. Source: zshcompsys(1). */
function zsh(table: Table): string {
  const cases = table.states.map(({ keys, words, files }) => {
    const offers = words.map(({ name, summary }) => quoted(summary === '' ? name : `${name}:${summary}`));
    return `    ${anyOf(keys)}) offers=(${offers.join(' ')})${files ? ' files=1' : ''} ;;`;
  });
  return `#compdef ${table.program}
_${table.program}() {
  local state= option= files= word
  local -a offers
  for word in "\${(@)words[2,CURRENT-1]}"; do
${walk(table)}
  done
  if [[ $PREFIX == --*=* ]]; then
    option=/\${PREFIX%%=*}
    compset -P 1 '*='
  elif [[ $PREFIX == -* ]]; then
    option=/-
  fi
  case $state$option in
${cases.join('\n')}
  esac
  _describe ${table.program} offers && [[ -z $files ]] && return
  [[ -n $files ]] && _files
}
if [[ $zsh_eval_context[-1] == loadautofunc ]]; then _${table.program} "$@"; else compdef _${table.program} ${table.program}; fi
`;
}

/** Source: "Writing your own completions" in fish-completions(1). */
function fish({ program, id, commands, withValue, states }: Table): string {
  const word = (text: string) => `'${text.replace(/['\\]/g, '\\$&')}'`;
  const cases = states.map(({ keys, words, files }) => {
    const offers = words.map(({ name, summary }) => `"$before"${word(name)} ${word(summary)}`);
    return [
      `        case ${keys.map(word).join(' ')}`,
      ...(words.length > 0 ? [`            printf '%s\\t%s\\n' ${offers.join(' ')}`] : []),
      ...(files ? ['            printf \'%s\\n\' "$before"(__fish_complete_path "$current")'] : []),
    ].join('\n');
  });
  return `# fish completion for ${program}
function __${id}_offers
    set -l state ''
    set -l option ''
    for word in (commandline -opc)[2..]
        if test -n "$option"; and not string match -q -- '-*' $word
            set option ''
            continue
        end
        set option ''
        switch "$state/$word"
            case '*/--'
                return
            case ${commands.map(word).join(' ')}
                set state "$state/$word"
            case ${withValue.map(word).join(' ')}
                set option "/$word"
        end
    end
    set -l current (commandline -ct)
    set -l before ''
    if set -l parts (string match -r -- '^(--[^=]+)=(.*)' "$current")
        set option "/$parts[2]"
        set before "$parts[2]="
        set current "$parts[3]"
    else if string match -q -- '-*' "$current"
        set option /-
    end
    switch "$state$option"
${cases.join('\n')}
    end
end
complete -c ${program} -f -a '(__${id}_offers)'
`;
}
