import { z } from 'zod';
import {
  dnsLabel,
  integer,
  listAtomic,
  listMap,
  listSet,
  MAX_ORGANIZATIONS,
  ORGANIZATION_NAME_LENGTH,
  type Rule,
  rules,
  text,
} from './common.ts';

const SAFE = Number.MAX_SAFE_INTEGER;

/** Settings that take effect at a block. Only those of GoQuorum 24.4.1 that were tested on networks. */
const settings = {
  block: integer(1, SAFE).describe(
    'First block that the settings apply to. It must be far enough ahead for a rollout to finish.',
  ),
  blockPeriodSeconds: integer(1, 3600).describe('Minimum time between blocks, in seconds.'),
  requestTimeoutSeconds: integer(1, 3600).describe('Timeout of the first consensus round, in seconds.'),
  maxRequestTimeoutSeconds: integer(1, 86400).describe('Maximum round timeout, in seconds.'),
  emptyBlockPeriodSeconds: integer(1, 3600)
    .optional()
    .describe('Minimum time between empty blocks, in seconds. If omitted, the previous value applies.'),
  epochLength: integer(10, 10_000_000)
    .optional()
    .describe(
      'Number of blocks after which pending validator votes are discarded. If omitted, the previous value applies.',
    ),
  algorithm: z
    .enum(['QBFT'])
    .optional()
    .describe('Set to QBFT to switch an IBFT network to QBFT at this block. The switch is permanent.'),
};

const transition = rules(
  z.strictObject({
    ...settings,
    confirmedBy: listSet(z.array(dnsLabel(ORGANIZATION_NAME_LENGTH)).max(MAX_ORGANIZATIONS))
      .optional()
      .describe(
        'Remote organizations that have confirmed that their nodes have this transition. The operator cannot query remote nodes.',
      ),
  }),
  {
    rule: 'self.requestTimeoutSeconds > self.blockPeriodSeconds',
    message:
      'transitions[].requestTimeoutSeconds must be more than blockPeriodSeconds: otherwise each round times out before its block is due',
    check: (self) => self.requestTimeoutSeconds > self.blockPeriodSeconds,
  },
  {
    rule: 'self.maxRequestTimeoutSeconds >= 5 * self.requestTimeoutSeconds',
    message:
      'transitions[].maxRequestTimeoutSeconds must be at least five times requestTimeoutSeconds: with a lower cap, validators may never reach the same round after a partition',
    check: (self) => self.maxRequestTimeoutSeconds >= 5 * self.requestTimeoutSeconds,
  },
  {
    rule: '!has(self.emptyBlockPeriodSeconds) || self.emptyBlockPeriodSeconds <= self.requestTimeoutSeconds',
    message:
      'transitions[].emptyBlockPeriodSeconds must not exceed requestTimeoutSeconds: each round would time out on an idle chain, which can halt it. Lower or remove the field',
    check: (self) =>
      self.emptyBlockPeriodSeconds === undefined || self.emptyBlockPeriodSeconds <= self.requestTimeoutSeconds,
  },
);

export const transitions = listMap(z.array(transition).max(32), 'block')
  .optional()
  .describe(
    'Changes to consensus settings, each effective from a future block. A rollout applies them to one node at a time. Condition TransitionReady reports who does not have them yet. A transition cannot be changed or removed once the validators have sealed under it.',
  );

/** Number of withdrawn and missed transitions that the status remembers. */
export const MAX_DROPPED_TRANSITIONS = 32;

export const transitionRecords = listAtomic(
  z
    .array(
      z.object({
        ...settings,
        passed: z.boolean().describe('Whether the transition has taken effect. It is then immutable.'),
        state: z
          .enum(['Pending', 'Applied', 'Withdrawn', 'Missed'])
          .optional()
          .describe(
            'Pending: the nodes get the transition. Withdrawn: it was removed from the spec before its block. Both become Applied if the validators seal the block under the transition, and Missed if they do not.',
          ),
      }),
    )
    .max(32 + MAX_DROPPED_TRANSITIONS),
)
  .optional()
  .describe("The accepted transitions. Those that are not Withdrawn or Missed are in the nodes' chain configuration.");

export const transitionReports = listAtomic(
  z
    .array(
      z.object({
        block: settings.block.describe('Block of the transition.'),
        digest: text(64).describe('Digest of its settings.'),
        configured: z.boolean().describe('Whether the running geth has the transition.'),
        reached: z.boolean().describe('Whether the node has the block.'),
        shortestPeriodSeconds: integer(0, SAFE)
          .optional()
          .describe('Shortest time between blocks, in a sample of the blocks that the transition would apply to.'),
        algorithm: z
          .enum(['IBFT', 'QBFT'])
          .optional()
          .describe("Format of the block's header. Reported only for a transition that switches the algorithm."),
      }),
    )
    .max(32 + MAX_DROPPED_TRANSITIONS),
)
  .optional()
  .describe("What geth last reported for each entry of the Consortium's status.transitions.");

interface SpecWithTransitions {
  readonly consensus: { readonly algorithm: string };
  readonly transitions?: readonly z.output<typeof transition>[] | undefined;
  readonly organizations: readonly { readonly name: string; readonly hosted: boolean }[];
}

/** Transition rules that depend on other fields of the Consortium's spec. */
export const transitionRules: Rule<SpecWithTransitions>[] = [
  {
    rule: "!has(self.transitions) || self.transitions.filter(t, has(t.algorithm)).size() <= (self.consensus.algorithm == 'IBFT' ? 1 : 0)",
    message:
      'transitions[].algorithm switches an IBFT network to QBFT: set it in at most one entry, and only if consensus.algorithm is IBFT',
    check: ({ consensus, transitions: list = [] }) =>
      list.filter(({ algorithm }) => algorithm !== undefined).length <= (consensus.algorithm === 'IBFT' ? 1 : 0),
  },
  {
    rule: "!has(self.transitions) || self.consensus.algorithm != 'Raft'",
    message: 'transitions require QBFT or IBFT: remove them from a Raft network',
    check: ({ consensus, transitions: list }) => list === undefined || consensus.algorithm !== 'Raft',
  },
  {
    rule: '!has(self.transitions) || self.transitions.all(t, !has(t.confirmedBy) || sets.contains(self.organizations.map(o, !o.hosted, o.name), t.confirmedBy))',
    message:
      'transitions[].confirmedBy must name remote organizations: the operator checks the nodes of hosted organizations itself',
    check: ({ organizations, transitions: list = [] }) =>
      list.every(({ confirmedBy = [] }) =>
        confirmedBy.every((name) => organizations.some((one) => one.name === name && !one.hosted)),
      ),
  },
];

const OPTIONAL = ['emptyBlockPeriodSeconds', 'epochLength', 'algorithm'] as const;
const kept = [
  's.block == t.block',
  ...['blockPeriodSeconds', 'requestTimeoutSeconds', 'maxRequestTimeoutSeconds'].map(
    (name) => `s.${name} == t.${name}`,
  ),
  ...OPTIONAL.map((name) => `has(s.${name}) == has(t.${name}) && (!has(s.${name}) || s.${name} == t.${name})`),
].join(' && ');
const same =
  'has(self.spec.transitions) == has(oldSelf.spec.transitions) && (!has(self.spec.transitions) || self.spec.transitions == oldSelf.spec.transitions)';

/** Rule on the whole Consortium. Status writes leave the spec unchanged and are never blocked. */
export const passedTransitionsImmutable = {
  rule: `(${same}) || !has(oldSelf.status) || !has(oldSelf.status.transitions) || oldSelf.status.transitions.all(t, !t.passed || (has(self.spec.transitions) && self.spec.transitions.exists(s, ${kept})))`,
  message:
    'transitions that have taken effect cannot be changed or removed: existing blocks depend on them. Restore the entries with passed: true from status.transitions, and add a new entry for a future block',
};
