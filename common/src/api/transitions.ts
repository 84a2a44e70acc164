import { z } from 'zod';
import {
  dnsLabel,
  integer,
  listAtomic,
  listMap,
  listSet,
  ORGANIZATION_NAME_LENGTH,
  type Rule,
  rules,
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
    confirmedBy: listSet(z.array(dnsLabel(ORGANIZATION_NAME_LENGTH)).max(64))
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
    'Changes to consensus settings, each effective from a future block. A rollout applies them to one node at a time. Condition TransitionReady reports who does not have them yet. A transition cannot be changed or removed after its block.',
  );

export const transitionRecords = listAtomic(
  z
    .array(
      z.object({
        ...settings,
        passed: z.boolean().describe('Whether the chain has reached the block. The transition is then immutable.'),
      }),
    )
    .max(32),
)
  .optional()
  .describe("The transitions in the nodes' chain configuration.");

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
    rule: '!has(self.transitions) || self.transitions.all(t, !has(t.confirmedBy) || t.confirmedBy.all(c, self.organizations.exists(o, o.name == c && !o.hosted)))',
    message:
      'transitions[].confirmedBy must name remote organizations: the operator checks the nodes of hosted organizations itself',
    check: ({ organizations, transitions: list = [] }) =>
      list.every(({ confirmedBy = [] }) =>
        confirmedBy.every((name) => organizations.some((one) => one.name === name && !one.hosted)),
      ),
  },
  {
    rule: '!has(oldSelf.transitions) || oldSelf.transitions.size() == 0 || (has(self.transitions) && self.transitions.size() > 0)',
    message:
      'transitions cannot become empty: a node that had a transition does not start without one. To cancel a future transition, give it the current settings',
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
    'transitions whose block has passed cannot be changed or removed: existing blocks depend on them. Restore the entries from status.transitions, and add a new entry for a future block',
};
