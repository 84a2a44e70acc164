import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { beforeEach, describe, expect, it } from 'vitest';
import { consortium, fixedIdentity } from '../../../test/consortium/testing.ts';
import { type Party, VotingCluster } from '../../../test/validators/testing.ts';
import { allNodes } from '../directory/directory.ts';
import type { GatewayTarget } from '../gateway-client/client.ts';
import { type Electorate, pendingVotes } from './remote-validators.ts';
import { RemovalLock } from './removal-lock.ts';

const party = (organization: string): Party => ({ organization, identity: fixedIdentity(organization) });
const [alpha, bravo, charlie, delta, echo, foxtrot] = ['alpha', 'bravo', 'charlie', 'delta', 'echo', 'foxtrot'].map(
  party,
) as [Party, Party, Party, Party, Party, Party];
const addressesOf = (parties: readonly Party[]) => parties.map(({ identity }) => identity.address).sort();

/** Fake chain state: the validator set, each hosted validator's proposals, and the connected peers. */
let set: string[];
let proposals: Record<string, Record<string, boolean>>;
let connected: Party[];
let silent: string[];
let calls: string[];
let lock: RemovalLock;

const gateways = {
  consensus: async ({ servername }: GatewayTarget, method: string, params: readonly unknown[] = []) => {
    const organization = /demo-(\w+)/.exec(servername)![1]!;
    if (silent.includes(organization)) throw new Error('no answer');
    const own = proposals[organization] ?? {};
    proposals[organization] = own;
    const [subject] = params as [string];
    if (!/get|candidates|status|peers/.test(method)) calls.push(`${organization} ${method}`);
    switch (method) {
      case 'istanbul_getSnapshot':
        return { number: 9, validators: set, votes: [] };
      case 'istanbul_candidates':
        return { ...own };
      case 'istanbul_status':
        return { sealerActivity: Object.fromEntries(set.map((address) => [address, 3])) };
      case 'admin_peers':
        return connected.map(({ identity }) => ({ id: identity.nodeId }));
      case 'istanbul_propose':
        own[subject] = params[1] as boolean;
        return null;
      case 'istanbul_discard':
        delete own[subject];
        return null;
      default:
        return null;
    }
  },
};

const cluster = (here: Party[], declared: Party[]) => new VotingCluster(here, declared, gateways, lock);
const proposalsAbout = (of: Party) =>
  Object.entries(proposals).flatMap(([organization, own]) =>
    own[of.identity.address] === undefined ? [] : `${organization} ${own[of.identity.address] ? 'in' : 'out'}`,
  );
const lists = (of: VotingCluster, one: Party) =>
  allNodes(of.directory).find(({ publicKey }) => publicKey === one.identity.publicKey);
const six = [alpha, bravo, charlie, delta, echo, foxtrot];
const five = six.slice(0, 5);

beforeEach(() => {
  [set, proposals, connected, silent, calls] = [addressesOf(five), {}, six, [], []];
  lock = new RemovalLock();
});

describe('a validator that joins in another cluster', () => {
  it.each<[string, (one: Consortium) => Consortium]>([
    ['is suspended', (one) => ({ ...one, spec: { ...one.spec, suspend: true } })],
    ['is being deleted', (one) => ({ ...one, metadata: { ...one.metadata, deletionTimestamp: 'now' } })],
    ['has no recorded genesis', (one) => ({ ...one, status: {} })],
  ])('is not proposed while the Consortium %s', async (_, change) => {
    const here = cluster([alpha], six);
    await here.reconcile(change);
    expect(calls).toEqual([]);
    await here.reconcile();
    expect(proposalsAbout(foxtrot)).toEqual(['alpha in']);
  });

  it('hosted validators that do not withhold votes propose the remote validator once it is connected', async () => {
    const here = cluster([alpha, bravo, charlie], six);
    here.nodes.bravo = { annotations: { 'quorum-operator.io/withhold-votes': 'true' } };
    connected = five;
    await here.reconcile();
    expect(proposalsAbout(foxtrot)).toEqual([]);
    expect(here.condition).toMatchObject({ reason: 'VotesMissing', message: expect.stringContaining('connected') });
    connected = six;
    await here.reconcile();
    expect(proposalsAbout(foxtrot)).toEqual(['alpha in', 'charlie in']);
    expect(here.condition?.message).toMatch(/foxtrot.*voted in.*2 votes \(alpha, charlie\), 3 .*bravo, delta, echo/);
    set = addressesOf(six);
    await here.reconcile();
    expect([proposalsAbout(foxtrot), here.condition]).toEqual([[], undefined]);
  });

  it('needs a confirmation with its address while the set would stay below four', async () => {
    set = addressesOf([alpha, bravo]);
    const here = cluster([alpha, bravo], [alpha, bravo, charlie]);
    const { address } = charlie.identity;
    await here.reconcile();
    expect(proposalsAbout(charlie)).toEqual([]);
    expect(here.condition).toMatchObject({
      reason: 'JoiningNeedsConfirmation',
      message: expect.stringMatching(
        `\\b3\\b.*kubectl annotate consortium demo quorum-operator.io/confirm-joining=${address} --overwrite`,
      ),
    });
    here.annotations = { 'quorum-operator.io/confirm-removal': address };
    await here.reconcile();
    expect(proposalsAbout(charlie)).toEqual([]);
    here.annotations = { 'quorum-operator.io/confirm-joining': address };
    await here.reconcile();
    expect(proposalsAbout(charlie)).toEqual(['alpha in', 'bravo in']);
  });

  it('has its proposals discarded when it is removed from the spec', async () => {
    const here = cluster([alpha, bravo], six);
    await here.reconcile();
    expect(proposalsAbout(foxtrot)).toEqual(['alpha in', 'bravo in']);
    here.declare(five);
    await here.reconcile();
    await here.reconcile();
    expect([proposalsAbout(foxtrot), here.condition, lists(here, foxtrot)]).toEqual([[], undefined, undefined]);
  });
});

describe('a remote validator removed from the spec', () => {
  it('stays a peer until it is voted out, and is then disconnected', async () => {
    const here = cluster([alpha, bravo], five);
    here.declare([alpha, bravo, charlie, delta]);
    await here.reconcile();
    expect(proposalsAbout(echo)).toEqual(['alpha out', 'bravo out']);
    // Its organization was removed from the spec too.
    expect(lists(here, echo)).toMatchObject({ organization: 'echo', validator: false, leaving: true });
    set = addressesOf([alpha, bravo, charlie, delta]);
    await here.reconcile();
    expect([proposalsAbout(echo), lists(here, echo)]).toEqual([[], undefined]);
    expect(calls).not.toContain('alpha admin_removePeer');
    await here.reconcile();
    expect(calls.filter((call) => call.includes('removePeer'))).toEqual([
      'alpha admin_removePeer',
      'bravo admin_removePeer',
    ]);
    await here.reconcile();
    expect(calls.filter((call) => call.includes('removePeer'))).toHaveLength(2);
    expect(here.events.map(({ reason }) => reason)).toEqual(['VotedOut']);
  });

  it('stays, with its proposals discarded, when it is declared again', async () => {
    const here = cluster([alpha, bravo], five);
    here.declare([alpha, bravo, charlie, delta]);
    await here.reconcile();
    here.declare(five);
    await here.reconcile();
    expect([proposalsAbout(echo), here.condition]).toEqual([[], undefined]);
    expect(lists(here, echo)).not.toHaveProperty('leaving');
  });

  it('needs a confirmation with its address if fewer than four would remain', async () => {
    set = addressesOf([alpha, bravo, charlie, delta]);
    const here = cluster([alpha, bravo], [alpha, bravo, charlie, delta]);
    here.declare([alpha, bravo, charlie]);
    await here.reconcile();
    const { address } = delta.identity;
    expect(proposalsAbout(delta)).toEqual([]);
    expect(here.condition).toMatchObject({
      reason: 'RemovalNeedsConfirmation',
      message: expect.stringContaining(
        `kubectl annotate consortium demo quorum-operator.io/confirm-removal=${address} --overwrite`,
      ),
    });
    here.annotations = { 'quorum-operator.io/confirm-removal': charlie.identity.address };
    await here.reconcile();
    expect(proposalsAbout(delta)).toEqual([]);
    here.annotations = { 'quorum-operator.io/confirm-removal': address };
    await here.reconcile();
    expect(proposalsAbout(delta)).toEqual(['alpha out', 'bravo out']);
  });

  it('waits for any other removal, including that of a QuorumNode', async () => {
    set = addressesOf(six);
    const here = cluster([alpha, bravo], six);
    here.declare([alpha, bravo, charlie, delta]);
    lock.take('demo', 'demo-alpha/validator');
    await here.reconcile();
    expect([proposalsAbout(echo), proposalsAbout(foxtrot)]).toEqual([[], []]);
    expect(here.condition?.reason).toBe('RemovalWaiting');
    lock.release('demo-alpha/validator');
    await here.reconcile();
    const first = [echo, foxtrot].filter((one) => proposalsAbout(one).length > 0);
    expect(first).toHaveLength(1);
    expect(lock.take('demo', 'demo-alpha/validator')).toBe(false);
    set = set.filter((address) => address !== first[0]!.identity.address);
    await here.reconcile();
    await here.reconcile();
    expect([echo, foxtrot].filter((one) => proposalsAbout(one).length > 0)).toEqual(
      [echo, foxtrot].filter((one) => !first.includes(one)),
    );
  });

  it('loses its directory entry once voted out, even in a cluster without validators', async () => {
    const here = cluster([foxtrot], five);
    here.role = 'Member';
    here.declare([alpha, bravo, charlie, delta]);
    await here.reconcile();
    expect(here.condition?.message).toMatch(/echo.*voted out.*no votes, 3 /);
    expect([proposalsAbout(echo), lists(here, echo)?.leaving]).toEqual([[], true]);
    set = addressesOf([alpha, bravo, charlie, delta]);
    await here.reconcile();
    expect(lists(here, echo)).toBeUndefined();
  });

  it('keeps its directory entry while no hosted node responds', async () => {
    const here = cluster([alpha, bravo], five);
    here.declare([alpha, bravo, charlie, delta]);
    silent = ['alpha', 'bravo'];
    await here.reconcile();
    expect(here.condition?.reason).toBe('VotersUnreachable');
    expect(lists(here, echo)?.leaving).toBe(true);
  });
});

describe('a validator that was never declared in this Consortium', () => {
  it('reports an undeclared validator, and votes it out only while a confirmation names it', async () => {
    set = addressesOf(six);
    const here = cluster([alpha, bravo], five);
    await here.reconcile();
    expect(proposalsAbout(foxtrot)).toEqual([]);
    expect(here.condition).toMatchObject({
      reason: 'RemovalNeedsConfirmation',
      message: expect.stringContaining('never declared'),
    });
    here.annotations = { 'quorum-operator.io/confirm-removal': foxtrot.identity.address };
    await here.reconcile();
    expect(proposalsAbout(foxtrot)).toEqual(['alpha out', 'bravo out']);
    here.annotations = {};
    await here.reconcile();
    expect(proposalsAbout(foxtrot)).toEqual([]);
  });
});

describe('a validator with a QuorumNode in this cluster', () => {
  it('does not vote out a local validator merely because it was removed from the spec', async () => {
    const here = cluster([alpha, bravo], five);
    here.declare([alpha, charlie, delta, echo]);
    await here.reconcile();
    expect([proposalsAbout(bravo), here.condition]).toEqual([[], undefined]);
    expect(calls).toEqual([]);
  });

  it('stays in the set when it is recreated after a removal without a vote', async () => {
    const here = cluster([alpha, bravo], five);
    proposals = { alpha: { [bravo.identity.address]: false } };
    await here.reconcile();
    expect(proposalsAbout(bravo)).toEqual([]);
    proposals = { alpha: { [bravo.identity.address]: false } };
    here.nodes.bravo = { deletionTimestamp: '2026-03-01T12:00:00Z' };
    await here.reconcile();
    expect(proposalsAbout(bravo)).toEqual(['alpha out']);
  });

  it('votes out a validator once its QuorumNode is gone and it is removed from the spec', async () => {
    const here = cluster([alpha, bravo, charlie], five);
    here.nodes.charlie = 'gone';
    await here.reconcile();
    expect([proposalsAbout(charlie), here.condition]).toEqual([[], undefined]);
    here.declare([alpha, bravo, delta, echo]);
    await here.reconcile();
    expect(proposalsAbout(charlie)).toEqual(['alpha out', 'bravo out']);
    // It was recreated and deleted again, so the QuorumNode controller conducts the vote.
    here.nodes.charlie = { deletionTimestamp: '2026-03-01T12:00:00Z' };
    await here.reconcile();
    expect(lock.take('demo', 'demo-charlie/validator')).toBe(true);
    expect(proposalsAbout(charlie)).toEqual(['alpha out', 'bravo out']);
  });
});

describe('the selection of validators to remove', () => {
  const removals = (validators: object[], change: Partial<Electorate> = {}) => {
    const { directory } = cluster([alpha, bravo], five);
    const declaring = consortium({ validators, organizations: organizationsOf(five) });
    const electorate = { nodes: [], set, proposals: [], connected: new Set<string>(), ...change };
    return pendingVotes({ consortium: declaring, directory, ...electorate }).filter(({ goal }) => goal === 'out');
  };
  const organizationsOf = (parties: readonly Party[]) =>
    parties.map(({ organization: name }) => ({ name, ...(name === 'charlie' ? { hosted: false, remote: {} } : {}) }));
  const here = [alpha, bravo].map(({ organization }) => ({ organization, node: 'validator' }));

  it("removes no validator while a hosted validator's key is unknown, since a remote one may have moved here", () => {
    expect(removals([...here, { organization: 'echo', node: 'moved' }])).toEqual([]);
    expect(removals(here).map(({ subject }) => subject)).toEqual(addressesOf([charlie, delta, echo]));
  });

  it('excludes both nodes when a declaration mixes the address of one with the enode of the other', () => {
    const enode = `enode://${charlie.identity.publicKey}@192.0.2.1:30303`;
    const { address } = delta.identity;
    const subjects = removals([...here, { organization: 'charlie', address, enode }]).map(({ subject }) => subject);
    expect(subjects).toEqual(addressesOf([echo]));
  });
});

describe('a chain whose validators a contract selects', () => {
  const contract = `0x${'88'.repeat(20)}`;

  it.each<[string, Party[], Party[]]>([
    ['a declared validator that it lacks', six, five],
    ['a validator that was never declared', five, six],
  ])('reports %s and casts no vote', async (_, declared, selected) => {
    set = addressesOf(selected);
    const here = cluster([alpha, bravo, charlie], declared);
    here.selection = [{ block: 0, contract }];
    await here.reconcile();
    expect(calls).toEqual([]);
    expect(here.condition).toMatchObject({ reason: 'SelectedByContract', message: expect.stringContaining(contract) });
    set = addressesOf(declared);
    await here.reconcile();
    expect(here.condition).toBeUndefined();
  });

  it('keeps a validator that left the spec as a peer until the contract removes it', async () => {
    const here = cluster([alpha, bravo, charlie], five);
    here.selection = [{ block: 0, contract }];
    here.declare(five.slice(0, 4));
    await here.reconcile();
    expect([calls, here.condition?.reason, lists(here, echo)?.leaving]).toEqual([[], 'SelectedByContract', true]);
    set = addressesOf(five.slice(0, 4));
    await here.reconcile();
    expect([here.condition, lists(here, echo)]).toEqual([undefined, undefined]);
  });

  it('votes before and after the blocks of the contract, and withdraws its votes in between', async () => {
    const here = cluster([alpha], six);
    const proposalsWith = async (...blocks: [number, number]) => {
      here.selection = [{ block: blocks[0], contract }, { block: blocks[1] }];
      await here.reconcile();
      return proposalsAbout(foxtrot);
    };
    expect(await proposalsWith(10, 20)).toEqual(['alpha in']);
    expect(await proposalsWith(9, 20)).toEqual([]);
    expect(await proposalsWith(1, 9)).toEqual(['alpha in']);
  });
});

it('reads the set but neither votes nor reports a difference if no validator is declared', async () => {
  const here = cluster([alpha], []);
  here.role = 'Member';
  await here.reconcile();
  expect([calls, here.votes.state('demo')]).toEqual([[], { set, condition: undefined }]);
});

it('does not vote out the last validator when its entry is removed and the removal is confirmed', async () => {
  [set, connected] = [addressesOf([echo]), []];
  const here = cluster([alpha], [alpha, echo]);
  here.declare([alpha]);
  here.annotations = { 'quorum-operator.io/confirm-removal': echo.identity.address };
  await here.reconcile();
  expect(here.condition?.reason).toBe('RemovalNeedsConfirmation');
  expect(calls).toEqual([]);
});
