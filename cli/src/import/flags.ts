/** Maps the old node's geth flags to Consortium fields, `extraArgs` or findings. */
import { posix } from 'node:path';
import { type CommandLine, isSet, unresolvedFlags } from './command-line.ts';
import { blocker, type Finding, unseen, warning } from './finding.ts';
import { type FlagRule, ruleOf } from './flag-table.ts';

export interface FlagOutcome {
  readonly flag: string;
  readonly outcome: 'carried' | 'replaced' | 'dropped';
  /** The field that carries the flag, its replacement, or the consequence of dropping it. */
  readonly detail: string;
}

const NOT_IN_GETH: FlagRule = {
  kind: 'dropped',
  detail:
    'GoQuorum 24.4.1 has no such flag. If a fork uses it to change how blocks are validated, that network cannot move.',
};
const UNREADABLE: FlagRule = {
  kind: 'dropped',
  detail: 'the value is not known or cannot be copied. Add it to spec.extraArgs of each QuorumNode.',
};

export function extraArgs(commandLine: CommandLine | undefined): string[] {
  return [...(commandLine?.flags ?? [])]
    .filter(([name]) => effectiveRule(commandLine!, name).kind === 'copied')
    .map(([name, value]) => (value === 'true' ? `--${name}` : `--${name}=${value}`));
}

/** Applies the cases in which the value decides. */
function effectiveRule(commandLine: CommandLine, name: string): FlagRule {
  const { flags } = commandLine;
  const value = flags.get(name)!;
  const rule = ruleOf(name) ?? NOT_IN_GETH;
  if (rule.kind === 'field') return rule;
  if (rule.kind === 'copied') return /^[\w.,=]{1,200}$/.test(value) ? rule : UNREADABLE;
  if (name === 'syncmode' && value === 'light')
    return {
      kind: 'blocker',
      detail: 'a light client has no complete chain data. Leave this node in place with --stay.',
    };
  const unchanged =
    !isSet(commandLine, name) ||
    (name === 'gcmode' && value === 'archive') ||
    (name === 'syncmode' && value === 'full') ||
    (name === 'datadir.ancient' &&
      !value.includes('$') &&
      posix.join(value, '.') === posix.join(flags.get('datadir') ?? '', 'geth/chaindata/ancient'));
  return unchanged ? { kind: 'replaced', detail: 'moved nodes have the same setting' } : rule;
}

export function flagOutcomes(commandLine: CommandLine | undefined): FlagOutcome[] {
  if (!commandLine) return [];
  const hidden = unresolvedFlags(commandLine);
  return [...commandLine.flags.keys()].map((name): FlagOutcome => {
    const { kind, detail } = effectiveRule(commandLine, name);
    const flag = `--${name}`;
    if (kind === 'field' && hidden.includes(name))
      return { flag, outcome: 'dropped', detail: `the value is not known. Check ${detail}.` };
    if (kind === 'field' || kind === 'copied') return { flag, outcome: 'carried', detail };
    if (name === 'permissioned') return { flag, outcome: 'replaced', detail: 'moved nodes admit listed peers only' };
    return { flag, outcome: kind === 'replaced' ? kind : 'dropped', detail };
  });
}

/** `moves`: whether the node with this command line moves to the cluster. */
export function* flagFindings(commandLine: CommandLine | undefined, moves: boolean): Generator<Finding> {
  const remedy = 'Give /proc/PID/cmdline of the running geth as --command-line.';
  if (!commandLine) {
    yield unseen(
      'command-line',
      `No command line was given. Not checked: unlocked accounts, plugins, multitenancy, bans in disallowed-nodes.json, the ancient directory, --netrestrict, the minimum gas price, the RPC limits, revert reasons and the allowed future block time. ${remedy}`,
    );
    return;
  }
  const { flags, partial } = commandLine;
  const variables = unresolvedFlags(commandLine).filter((name) => ruleOf(name)?.kind === 'field');
  if (variables.length > 0)
    yield unseen('flag-values', `Variables or conditions hide the values of ${list(variables)}. ${remedy}`);
  if (flags.has('config'))
    yield unseen('config-file', 'The --config file was not read. Add its settings to the command line file as flags.');
  else if (partial) yield unseen('hidden-flags', `A variable or a wrapper script can add more flags. ${remedy}`);

  const rules = [...flags.keys()].map((name) => ({ name, ...effectiveRule(commandLine, name) }));
  for (const { name, kind, detail } of rules) {
    if (kind === 'warning' || (kind === 'blocker' && moves))
      yield (kind === 'warning' ? warning : blocker)(`flag-${name}`, `The node runs with --${name}: ${detail}`);
  }
  const dropped = rules.filter(({ kind }) => kind === 'dropped');
  for (const [detail, group] of Map.groupBy(dropped, (rule) => rule.detail))
    yield warning('flags-dropped', `The move drops ${list(group.map(({ name }) => name))}: ${detail}`);
}

const list = (names: readonly string[]): string => names.map((name) => `--${name}`).join(', ');
