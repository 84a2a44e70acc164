/** The flags of a geth command. Values can be secrets and must not be printed. */
export interface CommandLine {
  /** Keyed by current flag name, without dashes. A boolean flag has the value `true` or `false`. */
  readonly flags: ReadonlyMap<string, string>;
  /** Whether a variable or a `--config` file may set additional flags. */
  readonly partial: boolean;
}

/** Maps flag names of earlier releases to current names. */
const ALIASES = new Map([
  ['targetgaslimit', 'miner.gastarget'],
  ['gasprice', 'miner.gasprice'],
  ['minerthreads', 'miner.threads'],
  ['etherbase', 'miner.etherbase'],
  ['extradata', 'miner.extradata'],
  ['whitelist', 'authorizationlist'],
]);

/** Flags of GoQuorum 24.4.1 that take no value. Lists only those used on private networks. */
const BOOLEAN =
  /^(http|ws|rpc|graphql|ipcdisable|mine|nodiscover|v5disc|(no)?usb|lightkdf|dev|raft|raftdnsenable|permissioned|multitenancy|revertreason|emitcheckpoints|allow-insecure-unlock|rpc\.allow-unprotected-txs|metrics(\.expensive|\.influxdb)?|pprof|vmdebug|snapshot|log\.(json|debug)|txpool\.nolocals|cache\.(noprefetch|preimages)|miner\.noverify|plugins\.(skip|local)verify|qlight\.(server|client|tls)|.*\.(enabled?|insecureskipverify))$/;

/** Flags with secret values. A value that starts with a dash must not be parsed as a flag and printed. */
const SECRET = /password|token|nodekeyhex|ethstats/;

/** A shell variable, a command substitution or a Helm expression. */
const EXPANSION = /[$`]|\{\{/;

const TOKEN = /#.*|[\n;&|]|(?:'[^']*'|"(?:\\.|[^"\\])*"|\$\([^)]*\)|\$\{[^}]*\}|\{\{.*?\}\}|`[^`]*`|\\.|[^\s;&|])+/g;

/** Finds geth's flags in a shell script, in /proc/PID/cmdline, or in a JSON or YAML argument list. */
export function parseCommandLine(text: string): CommandLine | undefined {
  const commands = expand(argumentList(text) ?? shellCommands(text)).filter(
    (words) => !words.some((word) => /^(init|attach|account)$/.test(word)),
  );
  const [longest] = commands
    .flatMap((words) => {
      const start = words.findIndex((word, index) => isGeth(word, words[index - 1]));
      return start < 0 ? [] : parseArguments(words.slice(start + 1));
    })
    .sort((a, b) => b.flags.size - a.flags.size);
  if (longest && (longest.flags.size > 0 || longest.partial)) return longest;
  // Fall back for a list with one argument per line, or a renamed binary.
  const all = parseArguments(commands.flat());
  return all.flags.size > 0 ? all : undefined;
}

/** `--datadir /data/geth` and `sudo -u geth` do not name the binary. */
const isGeth = (word: string, previous = ''): boolean =>
  /^([^-].*[/=]|\/)?geth$/.test(word) && !/^--?[a-z][^=]*$/.test(previous);

function argumentList(text: string): string[][] | undefined {
  if (text.includes('\0')) return [text.split('\0')];
  try {
    const list: unknown = JSON.parse(text);
    return Array.isArray(list) ? [list.map(String)] : undefined;
  } catch {
    return undefined;
  }
}

function shellCommands(script: string): string[][] {
  const commands: string[][] = [[]];
  const joined = script
    .replace(/\r\n?/g, '\n')
    .replace(/^[ \t]*#.*$/gm, '')
    .replace(/\\[ \t]*\n/g, '');
  for (const [token] of joined.matchAll(TOKEN)) {
    if (/^[\n;&|]$/.test(token)) commands.push([]);
    else if (!token.startsWith('#') && token !== '-') commands.at(-1)!.push(unquote(token));
  }
  return commands;
}

const unquote = (word: string): string => word.replace(/'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)/g, '$1$2$3');

/** Replaces `sh -c SCRIPT` with the commands of the script. */
function expand(commands: readonly string[][]): string[][] {
  return commands.flatMap((words) => {
    const script = words.find((word, index) => /^-[a-z]*c$/.test(words[index - 1] ?? '') && /geth\s/.test(word));
    return script ? expand(shellCommands(script)) : [words];
  });
}

function parseArguments(words: readonly string[]): CommandLine {
  const flags = new Map<string, string>();
  let partial = false;
  for (let index = 0; index < words.length; index += 1) {
    const word = words[index]!;
    if (/^\d?[<>]+$/.test(word)) index += 1;
    const [, name, inline] = /^--?([a-zA-Z][\w.-]{0,63})(?:=(.*))?$/s.exec(word) ?? [];
    if (name === undefined) {
      partial ||= EXPANSION.test(word) && !/^\d?[<>]/.test(word);
      continue;
    }
    const next = words[index + 1];
    const takesNext =
      inline === undefined && !BOOLEAN.test(name) && next !== undefined && (SECRET.test(name) || next[0] !== '-');
    if (takesNext) index += 1;
    flags.set(ALIASES.get(name) ?? name, inline ?? (takesNext ? next : 'true'));
  }
  return { flags, partial: partial || flags.has('config') };
}

export function isSet(commandLine: CommandLine | undefined, name: string): boolean {
  const value = commandLine?.flags.get(name);
  return value !== undefined && !(BOOLEAN.test(name) && /^(false|f|0)$/i.test(value));
}

/** Returns the value of an integer flag, or its default. Undefined if a variable or a config file may hide it. */
export function integerFlag(commandLine: CommandLine | undefined, name: string, fallback?: bigint): bigint | undefined {
  const value = commandLine?.flags.get(name);
  if (value === undefined) return commandLine?.partial === false ? fallback : undefined;
  return /^(\d+|0x[\da-f]+)$/i.test(value) ? BigInt(value) : undefined;
}

export function unresolvedFlags({ flags }: CommandLine): string[] {
  return [...flags].filter(([, value]) => EXPANSION.test(value)).map(([name]) => name);
}
