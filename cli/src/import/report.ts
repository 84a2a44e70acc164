import { objectNames } from '@quorum-operator/common/base/names.ts';
import { table } from '../base/table.ts';
import type { Finding } from './finding.ts';
import { type FlagOutcome, flagOutcomes } from './flags.ts';
import { fileOf, namespaceOf } from './manifests.ts';
import type { Plan, PlanOptions } from './plan.ts';
import { type Step, stepsOf } from './steps.ts';

type Entry = Omit<Finding, 'kind'>;

/** The output of `-o json`. */
export interface Report {
  readonly canMove: boolean;
  readonly blockers: readonly Entry[];
  readonly warnings: readonly Entry[];
  readonly unseen: readonly Entry[];
  /** Every flag of the command line, without its value. */
  readonly flags: readonly FlagOutcome[];
  readonly consortium: string;
  readonly namespace: string;
  /** Names of the files written to `--out`, in order. Like `steps`, empty when the move is blocked. */
  readonly files: readonly string[];
  /** In moving order. */
  readonly nodes: readonly {
    readonly name: string;
    readonly address: string;
    readonly role: 'Validator' | 'Member';
    readonly claimName: string;
    readonly keySecret: string;
    readonly manifest: string;
  }[];
  readonly steps: readonly Step[];
}

export function reportOf(plan: Plan, target: PlanOptions, directory: string): Report {
  const { findings, moving, files } = plan;
  const entries = (kind: Finding['kind']): Entry[] =>
    findings.filter((finding) => finding.kind === kind).map(({ code, message }) => ({ code, message }));
  const canMove = files.length > 0;
  return {
    canMove,
    blockers: entries('blocker'),
    warnings: entries('warning'),
    unseen: entries('unseen'),
    flags: flagOutcomes(target.commandLine),
    consortium: target.name,
    namespace: namespaceOf(target),
    files: files.map(({ name }) => name),
    nodes: moving.map((node, index) => ({
      name: node.name,
      address: node.address,
      role: node.role,
      claimName: node.claimName,
      keySecret: objectNames.nodeKey(node.name),
      manifest: fileOf(node, index),
    })),
    steps: canMove ? stepsOf(target, plan, directory) : [],
  };
}

export function renderReport({ canMove, blockers, warnings, unseen, flags, files, nodes, steps }: Report): string {
  const section = (title: string, entries: readonly Entry[]): string[] =>
    entries.length === 0 ? [] : [[title, ...entries.map(({ message }) => `  - ${message}`)].join('\n')];
  const rows = nodes.map(({ name, role, address, manifest }) => [name, role, address, manifest]);
  // The warnings name the dropped flags.
  const listed = (outcome: FlagOutcome['outcome']): Entry[] =>
    [
      ...Map.groupBy(
        flags.filter((one) => one.outcome === outcome),
        ({ detail }) => detail,
      ),
    ].map(([detail, group]) => ({
      code: outcome,
      message: `${group.map(({ flag }) => flag).join(', ')}: ${detail}`,
    }));
  const paragraphs = [
    canMove
      ? `The network can move. ${files.length} manifest files were written.`
      : 'The move is blocked. No manifests were written.',
    ...section('Blockers', blockers),
    ...section('Warnings', warnings),
    ...section('Not checked, or inferred', unseen),
    ...section('Flags that are carried over', listed('carried')),
    ...section('Flags that the operator replaces', listed('replaced')),
    ...(canMove ? [table([['NODE', 'ROLE', 'ADDRESS', 'MANIFEST'], ...rows]).trimEnd()] : []),
    ...steps.map(({ title, instructions, commands }, index) =>
      [
        `Step ${index + 1}: ${title}`,
        ...instructions.map((line) => `  ${line}`),
        ...commands.map((line) => `    ${line}`),
      ].join('\n'),
    ),
  ];
  return `${paragraphs.join('\n\n')}\n`;
}
