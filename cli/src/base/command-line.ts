import { Argument, Command, CommanderError, Help, Option } from 'commander';

/**
 * Help text without a final full stop, optionally with a default or choices. An array default makes the option
 * repeatable. The first choice is the default.
 */
type OptionDefinition =
  | string
  | readonly [help: string, fallback: string | readonly []]
  | { readonly help: string; readonly choices: readonly string[] };

/** Options keyed by commander's flag syntax, such as `-n, --namespace <NS>`. */
type Options = Readonly<Record<string, OptionDefinition>>;

type LongName<Flags> = Flags extends `${string}--${infer Rest}`
  ? Rest extends `${infer Name} ${string}`
    ? Name
    : Rest
  : never;

type Value<Flags, Declared> = Declared extends { choices: readonly (infer Choice)[] }
  ? Choice
  : Declared extends readonly [string, infer Fallback]
    ? Fallback extends string
      ? string
      : string[]
    : Flags extends `${string}>`
      ? string | undefined
      : boolean;

export type ValuesOf<O> = { [Flags in keyof O as LongName<Flags>]: Value<Flags, O[Flags]> };

export interface Definition<O extends Options = Options> {
  /** The words after `kubectl quorum`. */
  readonly name: string;
  readonly summary?: string;
  /** The forms of the command, without its name. */
  readonly usage?: readonly string[];
  readonly description?: string;
  /** Arguments after the command's name, keyed by the example's purpose. */
  readonly examples?: Readonly<Record<string, string>>;
  /** Positional arguments in commander's syntax. A missing `<required>` argument shows the help. */
  readonly arguments?: string;
  /** First arguments that share the command's options, for help and completion. */
  readonly actions?: Readonly<Record<string, string>>;
  readonly options?: O;
  /** Options that refuse a second, different value. For the others the last value counts, as in kubectl. */
  readonly once?: readonly string[];
  readonly subcommands?: readonly Definition[];
  /** Receives the unparsed arguments as `args`. Returns the exit code. */
  run?(values: ValuesOf<O>, positionals: string[], args: readonly string[]): Promise<number>;
}

/** Runs a command with the arguments after its name and returns the exit code. Errors are for the user. */
export type Runnable = ((args: string[]) => Promise<number>) & { readonly definition: Definition };

/** The exit code of an incomplete command; returning it prints the help. */
export const INCOMPLETE = 2;

export function command<const O extends Options>(typed: Definition<O>): Runnable {
  const definition = typed as Definition;
  const execute = async (args: string[]): Promise<number> => {
    let code = 0;
    try {
      await toCommander(definition, args, (result) => {
        code = result;
      }).parseAsync(args, { from: 'user' });
      return code;
    } catch (error) {
      if (error instanceof CommanderError) return error.exitCode;
      throw error;
    }
  };
  return Object.assign(execute, { definition });
}

/** `args` are the arguments that the command will parse. `finish` receives the exit code. */
export function toCommander(
  definition: Definition,
  args: readonly string[] = [],
  finish?: (code: number) => void,
): Command {
  const { name, summary = '', description = summary, actions = {}, options = {}, subcommands = [], run } = definition;
  const title = `kubectl quorum ${name}`.trim();
  const usage = (definition.usage ?? ['COMMAND [options]']).map((form) => `${title} ${form}`);
  const built = new Command(title.split(' ').at(-1)).summary(summary).description(description);
  built.enablePositionalOptions().helpCommand(false).helpOption('-h, --help', 'Show this help');
  built.configureOutput({ writeErr: () => {} }).configureHelp({
    helpWidth: 120,
    commandUsage: () => usage.join('\n       '),
    optionTerm: ({ flags }) => flags.replace(/[<>]/g, ''),
    optionDescription: ({ description, argChoices, defaultValueDescription: fallback }) =>
      `${[description.replace(/\.$/, ''), argChoices && `One of: ${argChoices.join(', ')}`, fallback && `Default: ${fallback}`].filter(Boolean).join('. ')}.`,
    subcommandTerm: (subcommand) => subcommand.name(),
    visibleArguments: () => Object.entries(actions).map(([term, help]) => new Argument(term, help)),
    formatHelp: (current, helper) => Help.prototype.formatHelp.call(helper, current, helper) + examplesOf(definition),
  });
  built.exitOverride((error) => {
    if (error.exitCode === 0) throw error;
    if (!['commander.help', 'commander.missingArgument'].includes(error.code)) throw usageError(error, title, usage);
    built.outputHelp();
    throw new CommanderError(INCOMPLETE, error.code, error.message);
  });
  if (definition.arguments) built.arguments(definition.arguments);
  for (const [flags, declared] of Object.entries(options))
    built.addOption(toOption(flags, declared, args, definition.once));
  for (const subcommand of subcommands) {
    // A subcommand must be the first argument: `logs -n demo verify` prints the logs of a node named verify.
    const position = args.indexOf(subcommand.name.split(' ').at(-1)!);
    if (position <= 0 || !run) built.addCommand(toCommander(subcommand, args.slice(1), finish));
  }
  if (run === undefined) return built.passThroughOptions();
  return built.action(async () => {
    const values = built.options.map((option) => {
      const value = built.getOptionValue(option.attributeName()) ?? (option.required ? undefined : false);
      return [option.name(), option.argChoices ? oneOf(option.name(), value, option.argChoices) : value];
    });
    const code = await run(Object.fromEntries(values), built.args, args);
    if (code === INCOMPLETE) built.outputHelp();
    finish?.(code);
  });
}

function examplesOf({ name, examples = {} }: Definition): string {
  const blocks = Object.entries(examples).map(
    ([purpose, args]) => `  # ${purpose}\n  kubectl quorum ${name} ${args}\n`,
  );
  return blocks.length === 0 ? '' : `\nExamples:\n${blocks.join('\n')}`;
}

function toOption(
  flags: string,
  declared: OptionDefinition,
  args: readonly string[],
  once: readonly string[] = [],
): Option {
  const [help, fallback] =
    typeof declared === 'string' ? [declared] : 'choices' in declared ? [declared.help, declared.choices[0]] : declared;
  const repeatable = Array.isArray(fallback);
  const option = new Option(flags, repeatable ? `${help.replace(/\.$/, '')}. Can be repeated` : help);
  // commander would read --no-details as details=false.
  option.negate = false;
  if (!option.required) return option;
  if (typeof declared === 'object' && 'choices' in declared) option.choices(declared.choices);
  let given: string | undefined;
  return option
    .default(fallback, typeof fallback === 'string' ? fallback : undefined)
    .argParser((raw: string, previous: unknown) => {
      // kubectl also accepts `-n=NAME`.
      const value = raw.startsWith('=') && args.includes(`${option.short}${raw}`) ? raw.slice(1) : raw;
      // commander would read `restore --to --apply` as a folder named "--apply".
      const separate = args.some(
        (flag, index) => (flag === option.long || flag === option.short) && args[index + 1] === value,
      );
      if (separate && /^-./.test(value))
        throw new Error(`${option.long} needs a value. For a value that starts with a dash, use ${option.long}=VALUE`);
      given ??= value;
      if (given !== value && once.includes(option.name()))
        throw new Error(`${option.long} is given twice with different values. It takes one`);
      return Array.isArray(previous) ? [...previous, value] : value;
    });
}

/** commander's own messages repeat values, which can be secrets typed in the wrong place. */
function usageError({ code, message }: CommanderError, title: string, usage: readonly string[]): Error {
  if (code === 'commander.excessArguments') return new Error(`too many arguments. Usage: ${usage.join(', or ')}`);
  const [, option] = /unknown option '(--[^=']*|-.)/.exec(message) ?? [];
  const [, name] = /unknown command '([^']*)/.exec(message) ?? [];
  if (name !== undefined) return new Error(`unknown command ${name}. See ${title} --help`);
  const problem = option === undefined ? message.replace('error: ', '') : `unknown option '${option}'`;
  return new Error(`${problem}. See ${title} --help`);
}

export function oneOf<T extends string>(option: string, value: string, allowed: readonly T[]): T {
  if (allowed.includes(value as T)) return value as T;
  throw new Error(`--${option} ${value}: expected one of ${allowed.join(', ')}`);
}
