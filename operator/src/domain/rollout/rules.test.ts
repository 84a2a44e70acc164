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

/** An outdated validator of four that seals, everybody well. */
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

/** The three others that the chain counts, and a new one that never started. */
const known = ['b', 'c', 'd', 'e'].map((name) =>
  other(name, 'Validator', { address: `0x${name}`, serving: name !== 'e' }),
);
const keyless = other('e', 'Validator', { serving: false });

const silentOwn = { ...seals, silent: ['0xa'], ownSilent: true };
const later = { ...seals, turn: { kind: 'later', why: 'it waits for its turn.' } } as const;
/** The chain stands still, so nobody serves; all four run, and have done so for a moment. */
const halted: RolloutInput = {
  ...validator,
  fresh: false,
  head: 1000,
  running: 3,
  settledSeconds: 20,
  others: validator.others.map((one) => ({ ...one, serving: false })),
};

const cases: [string, RolloutInput, 'none' | 'underway' | 'restart' | 'drain' | 'wait', string?][] = [
  ['no pod', { ...validator, pod: undefined }, 'none'],
  ['a current pod', { ...validator, pod: current }, 'none'],
  ['a current pod that starts', { ...validator, pod: { ...current, ready: false } }, 'underway'],
  ['a member whose data is to be copied', { ...member, pod: current, copyFor: 'b' }, 'restart'],
  [
    'a member that has to start before it is copied',
    { ...member, pod: { ...current, ready: false }, copyFor: 'b' },
    'underway',
  ],
  [
    'a copy while another node has the lock',
    { ...member, pod: current, copyFor: 'b', lockedBy: 'c' },
    'wait',
    'being restarted',
  ],
  [
    'a copy of a validator while another is silent',
    { ...validator, pod: current, copyFor: 'b', seals: { ...seals, silent: ['0xd'] } },
    'wait',
    '0xd',
  ],
  ['a copy of a validator of three', { ...validator, ...three, pod: current, copyFor: 'b' }, 'wait', 'set of 3'],
  ['a pod that stops', { ...validator, pod: { ...outdated, terminating: true } }, 'underway'],
  ['a template not seen yet', { ...validator, pod: { ...outdated, revision: 'unknown' } }, 'underway'],
  ['a validator while all others seal', validator, 'restart'],
  [
    'a validator that does not run, whatever the others do',
    {
      ...validator,
      pod: { ...outdated, ready: false, running: false },
      lockedBy: 'b',
      ...one('b', 'Validator', { restarting: true }),
    },
    'restart',
  ],
  [
    'a validator whose door is not ready but which seals, while another is down',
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
    'a validator that is cut off from a chain that goes on',
    { ...validator, fresh: false, others: [other('b', 'Validator', { serving: false }), other('c', 'Validator')] },
    'restart',
  ],
  [
    'the same when that may be the begin of a halt, which the status of others does not show yet',
    { ...validator, fresh: false, staleSeconds: 5 },
    'wait',
    'affected',
  ],
  [
    'a validator in a halt, when one of four is down and the chain waits for the three that run',
    { ...halted, running: 2 },
    'wait',
    'every running',
  ],
  ['the same when they have had their time', { ...halted, running: 2, settledSeconds: 61 }, 'restart'],
  [
    'the same with time-outs that last longer',
    { ...halted, running: 2, settledSeconds: 61, maxRequestTimeoutSeconds: 40 },
    'wait',
    'every running',
  ],
  [
    'a validator in a halt while too few run, however long',
    { ...halted, running: 1, settledSeconds: 3600 },
    'wait',
    'every running',
  ],
  ['a validator in a halt while a quorum runs without it', halted, 'restart'],
  [
    'a validator in a halt of which nobody tells the validators',
    { ...halted, seals: undefined },
    'wait',
    'every running',
  ],
  ['a validator in a halt whose turn between clusters comes later', { ...halted, seals: later }, 'wait', 'its turn'],
  [
    'the same when a restart may end the halt',
    { ...halted, seals: later, running: 2, settledSeconds: 61 },
    'wait',
    'its turn',
  ],
  ['the same with a word', { ...halted, seals: later, allowHalt: true }, 'restart'],
  ['a validator in a halt, with a word', { ...halted, running: 1, allowHalt: true }, 'restart'],
  ['a validator of a chain that has not begun', { ...halted, seals: undefined, head: 0 }, 'restart'],
  [
    'a validator in a halt that its restart ends, since validators disagree on turns',
    { ...halted, seals: disagreement, running: 2 },
    'restart',
  ],
  ['the same while too few run', { ...halted, seals: disagreement, running: 1 }, 'wait', 'every running'],
  [
    'a validator in a halt that was made again with images that failed elsewhere, and goes back to those of before',
    { ...halted, images: undefined, keptFor: 'validator b', running: 1 },
    'restart',
  ],
  [
    'a validator without recent blocks while the lock is held',
    { ...validator, fresh: false, lockedBy: 'b' },
    'wait',
    'b',
  ],
  [
    'a validator that seals nothing while another is down',
    { ...validator, seals: silentOwn, ...one('b', 'Validator', { serving: false }) },
    'wait',
    'validator b',
  ],
  [
    'the same while validators disagree on turns',
    {
      ...validator,
      seals: { ...silentOwn, silenceCounts: false },
      others: [other('b', 'Validator', { serving: false }), other('c', 'Validator'), other('d', 'Validator')],
    },
    'wait',
    'validator b',
  ],
  ['a validator that seals nothing while all others do', { ...validator, seals: silentOwn }, 'restart'],
  [
    'a validator that seals nothing while another here follows the chain and seals nothing either',
    {
      ...validator,
      seals: { ...silentOwn, silent: ['0xa', '0xb'] },
      others: [silentB[0]!, other('c', 'Validator'), other('d', 'Validator')],
    },
    'restart',
  ],
  [
    'a validator that seals nothing while one elsewhere is silent, too',
    {
      ...validator,
      seals: { ...silentOwn, silent: ['0xa', '0xd'] },
      others: [other('b', 'Validator'), other('c', 'Validator')],
    },
    'wait',
    '0xd',
  ],
  [
    'the same where a quorum would be left, and one more down than may be',
    {
      ...validator,
      seals: { ...silentOwn, validators: [...addresses, '0xe', '0xf'], silent: ['0xa', '0xd'] },
      others: [other('b', 'Validator'), other('c', 'Validator')],
    },
    'wait',
    '0xd',
  ],
  [
    'a validator while another restarts',
    { ...validator, ...one('b', 'Validator', { restarting: true, serving: false }) },
    'wait',
    'validator b',
  ],
  [
    'a validator while another does not serve',
    { ...validator, ...one('b', 'Validator', { serving: false }) },
    'wait',
    'validator b',
  ],
  [
    'a validator while another waits to be voted in',
    { ...validator, ...one('e', 'Validator', { serving: false, seated: false }) },
    'restart',
  ],
  [
    'a validator while a new one that the chain does not count never started',
    { ...validator, others: known },
    'restart',
  ],
  [
    'the same when the chain counts it',
    { ...validator, seals: { ...seals, validators: [...addresses, '0xe'] }, others: known },
    'wait',
    'validator e',
  ],
  [
    'the same when it said before its vote that the chain does not',
    {
      ...validator,
      seals: { ...seals, validators: [...addresses, '0xe'] },
      others: known.map((one) => (one.name === 'e' ? { ...one, seated: false } : one)),
    },
    'wait',
    'validator e',
  ],
  [
    'a validator while a new one has no key yet, and all seats are those of others',
    { ...validator, others: [...known.slice(0, 3), keyless] },
    'restart',
  ],
  [
    'the same when one seat may be its own',
    { ...validator, others: [...known.slice(0, 2), keyless] },
    'wait',
    'validator e',
  ],
  [
    'a validator while a member that was voted in is down',
    { ...validator, ...one('m', 'Member', { serving: false, seated: true }) },
    'wait',
    'validator m',
  ],
  [
    'a validator while a silent one runs in another cluster',
    { ...validator, seals: { ...seals, silent: ['0xd'] } },
    'wait',
    '0xd',
  ],
  [
    'a validator while one is silent since validators disagree on turns',
    { ...validator, seals: disagreement, others: silentB },
    'restart',
  ],
  [
    'the same while that one does not follow the chain',
    { ...validator, seals: disagreement, others: [other('b', 'Validator', { serving: false }), ...silentB.slice(1)] },
    'wait',
    'validator b',
  ],
  [
    'a validator while one is silent though all agree on turns',
    { ...validator, seals: { ...disagreement, silenceCounts: true }, others: silentB },
    'wait',
    'validator b',
  ],
  [
    'a validator while validators disagree on turns and those here are no quorum',
    { ...validator, seals: disagreement, others: silentB.slice(0, 1) },
    'wait',
    '2 of 4',
  ],
  [
    'the same, with a word',
    { ...validator, seals: disagreement, others: silentB.slice(0, 1), allowHalt: true },
    'restart',
  ],
  [
    'a validator while another started within the window',
    { ...validator, seals: { ...seals, startedLately: 'c' } },
    'wait',
    'validator c ',
  ],
  ['a validator while nobody tells who seals', { ...validator, seals: undefined }, 'wait', 'no gateway'],
  ['the same, with a word', { ...validator, seals: undefined, allowHalt: true }, 'restart'],
  [
    'a validator while a member is outdated',
    { ...validator, ...one('m', 'Member', { due: true }) },
    'wait',
    'outdated',
  ],
  [
    'a validator after a member did not come up with the same images',
    { ...validator, ...one('m', 'Member', { failedImages: 'quorum:2 sidecar:1' }) },
    'wait',
    'member m failed',
  ],
  [
    'a validator that is to run other images than those of the failed member',
    { ...validator, ...one('m', 'Member', { failedImages: 'quorum:3 sidecar:1' }) },
    'restart',
  ],
  [
    'a validator that is down, with images that failed elsewhere',
    {
      ...validator,
      pod: { ...outdated, running: false },
      ...one('m', 'Member', { failedImages: 'quorum:2 sidecar:1' }),
    },
    'wait',
    'member m',
  ],
  [
    'a validator while a member starts by itself',
    { ...validator, ...one('m', 'Member', { restarting: true }) },
    'restart',
  ],
  ['a validator while another holds the lock', { ...validator, lockedBy: 'demo-bravo/b' }, 'wait', 'demo-bravo/b'],
  ['a paused validator', { ...validator, paused: 'spec.rollout.paused' }, 'wait', 'spec.rollout.paused'],
  ['one of three validators', { ...validator, ...three }, 'wait', 'quorum-operator.io/allow-halt'],
  ['one of three validators, with a word', { ...validator, ...three, allowHalt: true }, 'restart'],
  [
    'a validator by its role while its door is silent',
    { ...validator, inValidatorSet: undefined, ...three },
    'wait',
    'allow-halt',
  ],
  ['a member', member, 'restart'],
  ['a member while a validator is down', { ...member, ...one('b', 'Validator', { serving: false }) }, 'restart'],
  [
    'a member while another stops',
    { ...member, ...one('m', 'Member', { terminating: true, restarting: true }) },
    'wait',
    'member m',
  ],
  [
    'a member that was voted in counts as a validator',
    { ...member, inValidatorSet: true, ...three },
    'wait',
    'allow-halt',
  ],
  ['a validator whose turn between clusters comes later', { ...validator, seals: later }, 'wait', 'its turn'],
  ['the same, with a word', { ...validator, seals: later, allowHalt: true }, 'restart'],
  [
    'a validator that seals nothing, when its turn comes later',
    { ...validator, seals: { ...silentOwn, turn: later.turn } },
    'wait',
    'its turn',
  ],
  [
    'a validator that does not run, whosever turn it is',
    { ...validator, seals: later, pod: { ...outdated, running: false } },
    'restart',
  ],
  [
    'a machine that is drained when its turn comes later',
    { ...validator, pod: current, cordoned: 'machine-1', seals: later },
    'wait',
    'its turn',
  ],
  [
    'a copy of a validator whose turn comes later',
    { ...validator, pod: current, copyFor: 'b', seals: later },
    'wait',
    'its turn',
  ],
  ['a machine that is drained', { ...validator, pod: current, cordoned: 'machine-1' }, 'drain'],
  [
    'a machine that is drained while another validator is down',
    { ...validator, pod: current, cordoned: 'machine-1', ...one('b', 'Validator', { serving: false }) },
    'wait',
    'validator b',
  ],
  [
    'a machine that is drained while another node holds the lock',
    { ...validator, pod: current, cordoned: 'machine-1', lockedBy: 'demo-bravo/b' },
    'wait',
    'demo-bravo/b',
  ],
  [
    'a machine that is drained while a member is outdated: that is no change of configuration',
    { ...validator, pod: current, cordoned: 'machine-1', ...one('m', 'Member', { due: true }) },
    'drain',
  ],
  [
    'a machine that is drained while the chain stands still',
    { ...validator, pod: current, cordoned: 'machine-1', fresh: false, ...one('b', 'Validator', { serving: false }) },
    'wait',
    'every running',
  ],
  [
    'a machine that is drained under a validator that is cut off from a chain that goes on',
    { ...validator, pod: current, cordoned: 'machine-1', fresh: false },
    'drain',
  ],
  ['an outdated pod on a machine that is drained', { ...validator, cordoned: 'machine-1' }, 'restart'],
  ['a member while its transaction manager restarts', { ...member, managerAway: 't' }, 'wait', 'TesseraNode t'],
  ['the same when it does not run', { ...member, managerAway: 't', pod: { ...outdated, running: false } }, 'restart'],
];

describe('stop of', () => {
  it.each(cases)('%s', (_, input, kind, words) => {
    const decision = rollout(input);
    expect(decision.kind).toBe(kind);
    if (decision.kind === 'wait') expect(decision.message).toContain(words);
    if (decision.kind === 'restart' || decision.kind === 'drain') expect(decision.uid).toBe('u');
  });

  it('a pod that keeps the images of before is none, and not what was asked for either', () => {
    const kept = { ...validator, pod: current, images: undefined, keptFor: 'member m' };
    expect(rollout(kept)).toEqual({ kind: 'wait', message: expect.stringContaining('member m failed') });
    expect(rollout({ ...kept, cordoned: 'machine-1' }).kind).toBe('drain');
    expect(rollout({ ...kept, pod: { ...outdated, running: false }, lockedBy: 'b' }).kind).toBe('restart');
    expect(rollout({ ...kept, pod: undefined }).kind).toBe('none');
  });

  it('a validator in its turn between clusters is over with the turn', () => {
    const until = new Date();
    const turn = { kind: 'now', until } as const;
    expect(rollout({ ...validator, seals: { ...seals, turn } })).toMatchObject({ kind: 'restart', until });
  });

  it('a pod that runs what it should is no roll-out while its drain waits', () => {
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
    seated: true,
    followed: 3,
    proposed: 1,
    silenceCounts: true,
    seconds: 20,
    readySeconds: 10,
    deadlineSeconds: 600,
  };

  it.each<[string, Partial<SuccessorInput>, 'done' | 'underway' | 'failed', string?]>([
    ['seals again', {}, 'done'],
    ['has not proposed a block yet', { proposed: 0 }, 'underway', 'proposed'],
    ['has no turn yet by the order of those that were never restarted', { proposed: 0, silenceCounts: false }, 'done'],
    ['has got no block, in whatever order', { followed: 0, proposed: 0, silenceCounts: false }, 'underway', 'received'],
    ['is a member, which proposes nothing', { seated: false, proposed: 0 }, 'done'],
    ['has got no block yet', { seated: false, followed: 0, proposed: 0 }, 'underway', 'received'],
    ['is not Ready', { ready: false }, 'underway'],
    ['follows no chain', { fresh: false }, 'underway'],
    ['has not shown that its blocks are the same', { headVerified: false }, 'underway', 'verified'],
    ['crashes', { ready: false, trouble: 'container geth: CrashLoopBackOff' }, 'failed', 'CrashLoopBackOff'],
    ['is late', { ready: false, seconds: 601 }, 'failed', 'progressDeadlineSeconds'],
    ['lacks its transaction manager', { ready: false, lacksManager: true }, 'underway', 'Tessera'],
    ['lacks it for long, so that others go on', { ready: false, lacksManager: true, seconds: 601 }, 'done'],
    ['never proposes', { proposed: 0, seconds: 601 }, 'failed', 'proposed'],
    ['comes back into a chain that stands still', { fresh: false, networkSeals: false }, 'underway'],
    [
      'and has its time from its return',
      { fresh: false, networkSeals: false, seconds: 60, readySeconds: 35 },
      'underway',
    ],
    ['and is not waited for long', { fresh: false, networkSeals: false, seconds: 60, readySeconds: 45 }, 'done'],
  ])('%s', (_, change, kind, words = '') => {
    const result = successor({ ...back, ...change });
    expect(result.kind).toBe(kind);
    if (result.kind !== 'done') expect(result.message).toContain(words);
  });
});
