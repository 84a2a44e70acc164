import { describe, expect, it } from 'vitest';
import type { OtherNode } from './rules.ts';
import { type RolloutInput, rollout, type SuccessorInput, successor } from './rules.ts';

const addresses = ['0xa', '0xb', '0xc', '0xd'];
const seals = { validators: addresses, silent: [], window: 6, ownSilent: false, silenceCounts: true };
const other = (name: string, role: 'Validator' | 'Member', change: Partial<OtherNode> = {}): OtherNode => ({
  name,
  namespace: `demo-${name}`,
  role,
  serving: true,
  restarting: false,
  terminating: false,
  due: false,
  ...change,
});
const outdated = { uid: 'u', revision: 'outdated', ready: true, terminating: false, running: true } as const;
const current = { ...outdated, revision: 'current' } as const;

/** An outdated, sealing validator in a healthy network of four. */
const validator: RolloutInput = {
  role: 'Validator',
  pod: outdated,
  inValidatorSet: true,
  fresh: true,
  seals,
  images: 'quorum:2 sidecar:1',
  others: [other('b', 'Validator'), other('c', 'Validator'), other('d', 'Validator'), other('m', 'Member')],
  allowHalt: false,
};
const member: RolloutInput = { ...validator, role: 'Member', inValidatorSet: false };
const three = { seals: { ...seals, validators: addresses.slice(0, 3) } };
const one = (name: string, role: 'Validator' | 'Member', change: Partial<OtherNode>) => ({
  others: [other(name, role, change)],
});

const disagreement = { ...seals, silent: ['0xb'], silenceCounts: false };
const silentB = [other('b', 'Validator', { serving: false, silent: true }), other('c', 'Validator')];

/** The three other validators in the set, and a new validator that never started. */
const known = ['b', 'c', 'd', 'e'].map((name) =>
  other(name, 'Validator', { address: `0x${name}`, serving: name !== 'e' }),
);
const keyless = other('e', 'Validator', { serving: false });

const silentOwn = { ...seals, silent: ['0xa'], ownSilent: true };
const later = { ...seals, turn: { kind: 'later', why: 'it waits for its turn.' } } as const;
/** A halted chain: no node is serving, and all four validators started recently. */
const halted: RolloutInput = {
  ...validator,
  fresh: false,
  head: 1000,
  running: 3,
  settledSeconds: 20,
  others: validator.others.map((one) => ({ ...one, serving: false })),
};

const crashing: RolloutInput = {
  ...validator,
  pod: { ...outdated, ready: false },
  fresh: undefined,
  onlyGatewayCrashes: true,
};
const alone: RolloutInput = { ...crashing, seals: undefined, others: [], isOnlyNode: true };
const unreadyB = (onlyGatewayCrashes: boolean) =>
  one('b', 'Validator', { address: '0xb', serving: false, restarting: true, onlyGatewayCrashes });

const unreadable: RolloutInput = {
  ...validator,
  fresh: undefined,
  unreadable: true,
  ...one('b', 'Validator', { address: '0xb', serving: false, unreadable: true }),
};
const unreadableAndHalted: RolloutInput = { ...unreadable, seals: { ...seals, isStale: true } };

const cases: [string, RolloutInput, 'none' | 'underway' | 'restart' | 'drain' | 'wait', string?][] = [
  [
    'does not let two Members in the validator set wait for each other',
    { ...validator, role: 'Member', ...one('b', 'Member', { due: true, inValidatorSet: true }) },
    'restart',
  ],
  [
    'restarts a standby validator before one in the set',
    { ...validator, ...one('e', 'Validator', { due: true, inValidatorSet: false }) },
    'wait',
    'member e',
  ],
  [
    'keeps a running pod whose successor would get a wrong network ID',
    { ...member, wrongNetworkId: 'ID 7' },
    'wait',
    'ID 7',
  ],
  [
    'refuses to evict a pod whose successor would get a wrong network ID',
    { ...member, pod: current, cordoned: 'worker', wrongNetworkId: 'ID 7' },
    'wait',
    'ID 7',
  ],
  ['does nothing without a pod', { ...validator, pod: undefined }, 'none'],
  ['replaces an unreadable validator while another unreadable one proposes', unreadable, 'restart'],
  [
    'keeps an unreadable validator while another is silent',
    { ...unreadable, seals: disagreement },
    'wait',
    'validator b',
  ],
  ['keeps an unreadable validator in a halted chain', unreadableAndHalted, 'wait', 'allow-halt'],
  [
    'replaces an unreadable validator in a halted chain with allow-halt',
    { ...unreadableAndHalted, allowHalt: true },
    'restart',
  ],
  [
    'keeps the only node if its status is merely unreadable',
    { ...unreadable, seals: undefined, others: [], isOnlyNode: true },
    'wait',
    'allow-halt',
  ],
  [
    'keeps a readable validator while another is unreadable',
    { ...validator, others: unreadable.others },
    'wait',
    'validator b',
  ],
  ['restarts the only node if its gateway crashes', alone, 'restart'],
  [
    'keeps the only node if its gateway is merely unreachable',
    { ...alone, onlyGatewayCrashes: false },
    'wait',
    'allow-halt',
  ],
  [
    'keeps a validator with a crashing gateway if other nodes may need it',
    { ...alone, isOnlyNode: false },
    'wait',
    'allow-halt',
  ],
  ['repairs a gateway while another crashes beside a proposing geth', { ...crashing, ...unreadyB(true) }, 'restart'],
  [
    'repairs no gateway while another crashes beside a silent geth',
    { ...crashing, ...unreadyB(true), seals: disagreement },
    'wait',
    'validator b',
  ],
  ['repairs no gateway while another validator is down', { ...crashing, ...unreadyB(false) }, 'wait', 'validator b'],
  [
    'keeps a healthy validator while another gateway crashes',
    { ...validator, ...unreadyB(true) },
    'wait',
    'validator b',
  ],
  ['does nothing for a current pod', { ...validator, pod: current }, 'none'],
  [
    'reports a current pod that is starting as underway',
    { ...validator, pod: { ...current, ready: false } },
    'underway',
  ],
  ['stops a member for a copy of its chain data', { ...member, pod: current, copyFor: 'b' }, 'restart'],
  [
    'lets a member finish starting before a copy',
    { ...member, pod: { ...current, ready: false }, copyFor: 'b' },
    'underway',
  ],
  [
    'delays a copy while another node holds the lock',
    { ...member, pod: current, copyFor: 'b', lockedBy: 'c' },
    'wait',
    'being restarted',
  ],
  [
    "delays a validator's copy while another validator is silent",
    { ...validator, pod: current, copyFor: 'b', seals: { ...seals, silent: ['0xd'] } },
    'wait',
    '0xd',
  ],
  [
    "delays a validator's copy in a set of three",
    { ...validator, ...three, pod: current, copyFor: 'b' },
    'wait',
    'set of 3',
  ],
  ['reports a terminating pod as underway', { ...validator, pod: { ...outdated, terminating: true } }, 'underway'],
  [
    'reports a pod of unknown revision as underway',
    { ...validator, pod: { ...outdated, revision: 'unknown' } },
    'underway',
  ],
  ['restarts a validator while all others seal', validator, 'restart'],
  [
    'restarts a superseded validator before outdated members',
    { ...validator, isSuperseded: true, ...one('m', 'Member', { due: true, goesFirst: true }) },
    'restart',
  ],
  [
    'holds a superseded validator while another is silent',
    { ...validator, isSuperseded: true, seals: { ...seals, silent: ['0xd'] } },
    'wait',
    '0xd',
  ],
  [
    'holds a member for a node that goes first',
    { ...member, ...one('b', 'Validator', { due: true, goesFirst: true }) },
    'wait',
    'node b',
  ],
  [
    'drains a member although another node goes first',
    { ...member, pod: current, cordoned: 'worker', ...one('b', 'Validator', { due: true, goesFirst: true }) },
    'drain',
  ],
  [
    'restarts a validator whose geth is not running, regardless of other nodes',
    {
      ...validator,
      pod: { ...outdated, ready: false, running: false },
      lockedBy: 'b',
      ...one('b', 'Validator', { restarting: true }),
    },
    'restart',
  ],
  [
    'holds a sealing validator with an unready gateway while another is down',
    {
      ...validator,
      pod: { ...outdated, ready: false },
      fresh: undefined,
      ...one('b', 'Validator', { serving: false }),
    },
    'wait',
    'validator b',
  ],
  [
    'restarts a validator that is cut off from a progressing chain',
    { ...validator, fresh: false, others: [other('b', 'Validator', { serving: false }), other('c', 'Validator')] },
    'restart',
  ],
  [
    'holds a validator that only just stopped receiving blocks, which may be a halt',
    { ...validator, fresh: false, staleSeconds: 5 },
    'wait',
    'affected',
  ],
  ['holds a validator in a halt when exactly a quorum is running', { ...halted, running: 2 }, 'wait', 'every running'],
  [
    'restarts a validator when exactly a quorum has run for a minute without ending the halt',
    { ...halted, running: 2, settledSeconds: 61 },
    'restart',
  ],
  [
    'holds a validator in a halt for longer when round timeouts are longer',
    { ...halted, running: 2, settledSeconds: 61, maxRequestTimeoutSeconds: 40 },
    'wait',
    'every running',
  ],
  [
    'holds a validator in a halt indefinitely while no quorum is running',
    { ...halted, running: 1, settledSeconds: 3600 },
    'wait',
    'every running',
  ],
  ['restarts a validator in a halt while a quorum runs without it', halted, 'restart'],
  [
    'holds a validator in a halt when the validator set is unknown',
    { ...halted, seals: undefined },
    'wait',
    'every running',
  ],
  ['holds a validator in a halt until its cross-cluster turn', { ...halted, seals: later }, 'wait', 'its turn'],
  [
    'holds a validator until its turn even when its restart may end the halt',
    { ...halted, seals: later, running: 2, settledSeconds: 61 },
    'wait',
    'its turn',
  ],
  [
    'restarts a validator in a halt before its turn with allow-halt',
    { ...halted, seals: later, allowHalt: true },
    'restart',
  ],
  [
    'keeps a validator that needs blocks to rejoin in a halt, even with allow-halt',
    { ...halted, seals: { ...seals, needsBlocks: 'why' }, allowHalt: true },
    'wait',
    'why',
  ],
  [
    'keeps a validator that needs blocks to rejoin if its restart may halt the chain',
    { ...validator, seals: { ...three.seals, needsBlocks: 'why' }, allowHalt: true },
    'wait',
    'why',
  ],
  ['restarts a validator in a halt with allow-halt', { ...halted, running: 1, allowHalt: true }, 'restart'],
  ['restarts a validator of a chain without blocks', { ...halted, seals: undefined, head: 0 }, 'restart'],
  [
    'restarts a validator in a halt caused by disagreement on the proposer order',
    { ...halted, seals: disagreement, running: 2 },
    'restart',
  ],
  [
    'holds a validator during disagreement on the proposer order while no quorum is running',
    { ...halted, seals: disagreement, running: 1 },
    'wait',
    'every running',
  ],
  [
    'rolls back a validator in a halt when its images failed on another node',
    { ...halted, images: undefined, keptFor: 'validator b', running: 1 },
    'restart',
  ],
  [
    'holds a validator without recent blocks while another node holds the lock',
    { ...validator, fresh: false, lockedBy: 'b' },
    'wait',
    'b',
  ],
  [
    'holds a silent validator while another is down',
    { ...validator, seals: silentOwn, ...one('b', 'Validator', { serving: false }) },
    'wait',
    'validator b',
  ],
  [
    'holds a silent validator while another is down and the proposer order is disputed',
    {
      ...validator,
      seals: { ...silentOwn, silenceCounts: false },
      others: [other('b', 'Validator', { serving: false }), other('c', 'Validator'), other('d', 'Validator')],
    },
    'wait',
    'validator b',
  ],
  ['restarts a silent validator while all others seal', { ...validator, seals: silentOwn }, 'restart'],
  [
    'restarts a silent validator while another local one is silent but follows the chain',
    {
      ...validator,
      seals: { ...silentOwn, silent: ['0xa', '0xb'] },
      others: [silentB[0]!, other('c', 'Validator'), other('d', 'Validator')],
    },
    'restart',
  ],
  [
    'holds a silent validator while one in another cluster is also silent',
    {
      ...validator,
      seals: { ...silentOwn, silent: ['0xa', '0xd'] },
      others: [other('b', 'Validator'), other('c', 'Validator')],
    },
    'wait',
    '0xd',
  ],
  [
    'holds a silent validator when a quorum would remain but more than f would be down',
    {
      ...validator,
      seals: { ...silentOwn, validators: [...addresses, '0xe', '0xf'], silent: ['0xa', '0xd'] },
      others: [other('b', 'Validator'), other('c', 'Validator')],
    },
    'wait',
    '0xd',
  ],
  [
    'holds a validator while another restarts',
    { ...validator, ...one('b', 'Validator', { restarting: true, serving: false }) },
    'wait',
    'validator b',
  ],
  [
    'holds a validator while another is not serving',
    { ...validator, ...one('b', 'Validator', { serving: false }) },
    'wait',
    'validator b',
  ],
  [
    'restarts a validator while another waits to be voted in',
    { ...validator, ...one('e', 'Validator', { serving: false, inValidatorSet: false }) },
    'restart',
  ],
  [
    'restarts a validator while a new one outside the validator set has never started',
    { ...validator, others: known },
    'restart',
  ],
  [
    'holds a validator while a new one in the validator set has never started',
    { ...validator, seals: { ...seals, validators: [...addresses, '0xe'] }, others: known },
    'wait',
    'validator e',
  ],
  [
    "holds a validator while one in the set is down, despite that node's stale status",
    {
      ...validator,
      seals: { ...seals, validators: [...addresses, '0xe'] },
      others: known.map((one) => (one.name === 'e' ? { ...one, inValidatorSet: false } : one)),
    },
    'wait',
    'validator e',
  ],
  [
    'restarts a validator while a new one has no key and every address in the set is known',
    { ...validator, others: [...known.slice(0, 3), keyless] },
    'restart',
  ],
  [
    'holds a validator while a new one without a key may own an address in the set',
    { ...validator, others: [...known.slice(0, 2), keyless] },
    'wait',
    'validator e',
  ],
  [
    'holds a validator while a member that was voted in is down',
    { ...validator, ...one('m', 'Member', { serving: false, inValidatorSet: true }) },
    'wait',
    'validator m',
  ],
  [
    'holds a validator while one in another cluster is silent',
    { ...validator, seals: { ...seals, silent: ['0xd'] } },
    'wait',
    '0xd',
  ],
  [
    'restarts a validator while another is silent because the proposer order is disputed',
    { ...validator, seals: disagreement, others: silentB },
    'restart',
  ],
  [
    'holds a validator when the order is disputed and the silent one does not follow the chain',
    { ...validator, seals: disagreement, others: [other('b', 'Validator', { serving: false }), ...silentB.slice(1)] },
    'wait',
    'validator b',
  ],
  [
    'holds a validator while another is silent although the proposer order is agreed',
    { ...validator, seals: { ...disagreement, silenceCounts: true }, others: silentB },
    'wait',
    'validator b',
  ],
  [
    'holds a validator when the order is disputed and local validators are not a quorum',
    { ...validator, seals: disagreement, others: silentB.slice(0, 1) },
    'wait',
    '2 of 4',
  ],
  [
    'restarts with allow-halt when the order is disputed and local validators are not a quorum',
    { ...validator, seals: disagreement, others: silentB.slice(0, 1), allowHalt: true },
    'restart',
  ],
  [
    'holds a validator while another started within the seal window',
    { ...validator, seals: { ...seals, startedRecently: 'c' } },
    'wait',
    'validator c ',
  ],
  [
    'holds a validator while no gateway reports the proposers',
    { ...validator, seals: undefined },
    'wait',
    'no gateway',
  ],
  [
    'restarts a validator with allow-halt while no gateway reports the proposers',
    { ...validator, seals: undefined, allowHalt: true },
    'restart',
  ],
  [
    'holds a validator while a member is outdated',
    { ...validator, ...one('m', 'Member', { due: true }) },
    'wait',
    'outdated',
  ],
  [
    'holds a validator after a member failed with the same images',
    { ...validator, ...one('m', 'Member', { failedImages: 'quorum:2 sidecar:1' }) },
    'wait',
    'member m failed',
  ],
  [
    'restarts a validator whose images differ from those of the failed member',
    { ...validator, ...one('m', 'Member', { failedImages: 'quorum:3 sidecar:1' }) },
    'restart',
  ],
  [
    'holds a stopped validator whose new images failed on another node',
    {
      ...validator,
      pod: { ...outdated, running: false },
      ...one('m', 'Member', { failedImages: 'quorum:2 sidecar:1' }),
    },
    'wait',
    'member m',
  ],
  [
    'restarts a validator while a member restarts on its own',
    { ...validator, ...one('m', 'Member', { restarting: true }) },
    'restart',
  ],
  [
    'holds a validator while another holds the lock',
    { ...validator, lockedBy: 'demo-bravo/b' },
    'wait',
    'demo-bravo/b',
  ],
  ['holds a paused validator', { ...validator, paused: 'spec.rollout.paused' }, 'wait', 'spec.rollout.paused'],
  ['holds a validator in a set of three', { ...validator, ...three }, 'wait', 'quorum-operator.io/allow-halt'],
  ['restarts a validator in a set of three with allow-halt', { ...validator, ...three, allowHalt: true }, 'restart'],
  [
    'treats a node as a validator by its role while its gateway does not respond',
    { ...validator, inValidatorSet: undefined, ...three },
    'wait',
    'allow-halt',
  ],
  ['restarts a member', member, 'restart'],
  [
    'restarts a member while a validator is down',
    { ...member, ...one('b', 'Validator', { serving: false }) },
    'restart',
  ],
  [
    'holds a member while another member stops',
    { ...member, ...one('m', 'Member', { terminating: true, restarting: true }) },
    'wait',
    'member m',
  ],
  [
    'treats a member that was voted in as a validator',
    { ...member, inValidatorSet: true, ...three },
    'wait',
    'allow-halt',
  ],
  ['holds a validator until its cross-cluster turn', { ...validator, seals: later }, 'wait', 'its turn'],
  ['restarts a validator before its turn with allow-halt', { ...validator, seals: later, allowHalt: true }, 'restart'],
  [
    'holds a silent validator until its turn',
    { ...validator, seals: { ...silentOwn, turn: later.turn } },
    'wait',
    'its turn',
  ],
  [
    'restarts a validator whose geth is not running, regardless of turns',
    { ...validator, seals: later, pod: { ...outdated, running: false } },
    'restart',
  ],
  [
    "delays a drain until the validator's turn",
    { ...validator, pod: current, cordoned: 'machine-1', seals: later },
    'wait',
    'its turn',
  ],
  [
    "delays a copy until the validator's turn",
    { ...validator, pod: current, copyFor: 'b', seals: later },
    'wait',
    'its turn',
  ],
  ['allows a drain', { ...validator, pod: current, cordoned: 'machine-1' }, 'drain'],
  [
    'delays a drain while another validator is down',
    { ...validator, pod: current, cordoned: 'machine-1', ...one('b', 'Validator', { serving: false }) },
    'wait',
    'validator b',
  ],
  [
    'delays a drain while another node holds the lock',
    { ...validator, pod: current, cordoned: 'machine-1', lockedBy: 'demo-bravo/b' },
    'wait',
    'demo-bravo/b',
  ],
  [
    'allows a drain while a member is outdated',
    { ...validator, pod: current, cordoned: 'machine-1', ...one('m', 'Member', { due: true }) },
    'drain',
  ],
  [
    'delays a drain while the chain is halted',
    { ...validator, pod: current, cordoned: 'machine-1', fresh: false, ...one('b', 'Validator', { serving: false }) },
    'wait',
    'every running',
  ],
  [
    'allows the drain of a validator that is cut off from a progressing chain',
    { ...validator, pod: current, cordoned: 'machine-1', fresh: false },
    'drain',
  ],
  ['restarts an outdated pod on a cordoned Kubernetes node', { ...validator, cordoned: 'machine-1' }, 'restart'],
  ['holds a member while its Tessera restarts', { ...member, restartingTessera: 't' }, 'wait', 'TesseraNode t'],
  [
    'restarts a member whose geth is not running while its Tessera restarts',
    { ...member, restartingTessera: 't', pod: { ...outdated, running: false } },
    'restart',
  ],
];

describe('the rollout decision', () => {
  it.each(cases)('%s', (_, input, kind, expectedText) => {
    const decision = rollout(input);
    expect(decision.kind).toBe(kind);
    if (decision.kind === 'wait') expect(decision.message).toContain(expectedText);
    if (decision.kind === 'restart' || decision.kind === 'drain') expect(decision.uid).toBe('u');
  });

  it('reports a pod that keeps its previous images as waiting, but still drains or replaces it', () => {
    const kept = { ...validator, pod: current, images: undefined, keptFor: 'member m' };
    expect(rollout(kept)).toEqual({ kind: 'wait', message: expect.stringContaining('member m failed') });
    expect(rollout({ ...kept, cordoned: 'machine-1' }).kind).toBe('drain');
    expect(rollout({ ...kept, pod: { ...outdated, running: false }, lockedBy: 'b' }).kind).toBe('restart');
    expect(rollout({ ...kept, pod: undefined }).kind).toBe('none');
  });

  it("limits a restart to the end of the validator's cross-cluster turn", () => {
    const until = new Date();
    const turn = { kind: 'now', until } as const;
    expect(rollout({ ...validator, seals: { ...seals, turn } })).toMatchObject({ kind: 'restart', until });
  });

  it('distinguishes a waiting drain of a current pod from a waiting rollout', () => {
    expect(rollout({ ...validator, pod: current, cordoned: 'machine-1', lockedBy: 'b' })).toMatchObject({
      drain: true,
    });
    expect(rollout({ ...validator, lockedBy: 'b' })).not.toHaveProperty('drain');
  });
});

describe('the successor of a stopped pod', () => {
  const back: SuccessorInput = {
    ready: true,
    fresh: true,
    networkSeals: true,
    headVerified: true,
    inValidatorSet: true,
    followed: 3,
    proposed: 1,
    silenceCounts: true,
    seconds: 20,
    readySeconds: 10,
    deadlineSeconds: 600,
  };

  it.each<[string, Partial<SuccessorInput>, 'done' | 'underway' | 'failed', string?]>([
    ['is done once it seals again', {}, 'done'],
    ['is underway until it proposes a block', { proposed: 0 }, 'underway', 'proposed'],
    ['is done without a proposal while the proposer order is disputed', { proposed: 0, silenceCounts: false }, 'done'],
    [
      'is underway until it receives a block, even while the order is disputed',
      { followed: 0, proposed: 0, silenceCounts: false },
      'underway',
      'received',
    ],
    ['is done without a proposal if it is a member', { inValidatorSet: false, proposed: 0 }, 'done'],
    [
      'is underway until it receives a block if it is a member',
      { inValidatorSet: false, followed: 0, proposed: 0 },
      'underway',
      'received',
    ],
    ['is underway while not Ready', { ready: false }, 'underway'],
    ['is underway without a recent block', { fresh: false }, 'underway'],
    ['is underway until its head is verified', { headVerified: false }, 'underway', 'verified'],
    ['fails on a crash', { ready: false, trouble: 'container geth: CrashLoopBackOff' }, 'failed', 'CrashLoopBackOff'],
    ['fails when it is not Ready by the deadline', { ready: false, seconds: 601 }, 'failed', 'progressDeadlineSeconds'],
    ['is underway while it lacks Tessera', { ready: false, lacksTessera: true }, 'underway', 'Tessera'],
    [
      'is done when it still lacks Tessera at the deadline, so that other nodes proceed',
      { ready: false, lacksTessera: true, seconds: 601 },
      'done',
    ],
    ['fails when it has not proposed by the deadline', { proposed: 0, seconds: 601 }, 'failed', 'proposed'],
    ['is underway when it returns to a halted chain', { fresh: false, networkSeals: false }, 'underway'],
    [
      'has its wait in a halted chain counted from when it became Ready',
      { fresh: false, networkSeals: false, seconds: 60, readySeconds: 35 },
      'underway',
    ],
    [
      'is done after 45 seconds of readiness in a halted chain',
      { fresh: false, networkSeals: false, seconds: 60, readySeconds: 45 },
      'done',
    ],
  ])('%s', (_, change, kind, expectedText = '') => {
    const result = successor({ ...back, ...change });
    expect(result.kind).toBe(kind);
    if (result.kind !== 'done') expect(result.message).toContain(expectedText);
  });
});

it.each([
  ['waits for the change to reach a member', { outdatedSeconds: 1 }, 'wait'],
  ['restarts at once if its gateway cannot sign', { outdatedSeconds: 0, isSuperseded: true }, 'restart'],
  ['restarts once the change has had time to reach a member', { outdatedSeconds: 4 }, 'restart'],
  [
    'restarts at once in a network without members',
    { outdatedSeconds: 0, others: validator.others.slice(0, 3) },
    'restart',
  ],
])('a validator that has just become outdated %s', (_, change, kind) => {
  expect(rollout({ ...validator, ...change }).kind).toBe(kind);
});
