import { hex } from '@quorum-operator/common/base/hex.ts';
import { extraData, ISTANBUL_MIX_HASH } from '@quorum-operator/common/ethereum/genesis.ts';
import { generateNodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import { decideForks, forkRecords } from '@quorum-operator/operator/controllers/consortium/transitions/decide.ts';
import { withOutcomes } from '@quorum-operator/operator/controllers/consortium/transitions/outcome.ts';
import { transitionsFile } from '@quorum-operator/operator/controllers/quorum-node/build/transition-guard.ts';
import { rejectedBlocks } from '@quorum-operator/operator/controllers/quorum-node/health.ts';
import {
  type RunningChain,
  reportTransitions,
} from '@quorum-operator/operator/controllers/quorum-node/health-transitions.ts';
import { type Fork, type ForkRecord, isDropped, withForks } from '@quorum-operator/operator/domain/consensus/forks.ts';
import { block } from '@quorum-operator/operator/domain/rollout/seals.ts';
import { observeServing } from '@quorum-operator/operator/test/quorum-node/testing.ts';
import { describe, expect, it, onTestFinished } from 'vitest';
import { PlainNode } from './plain-node.ts';
import { runPod } from './pod-process.ts';

const binary = process.env.GOQUORUM_BIN;
const POLL_OPTIONS = { timeout: 90_000, interval: 250 };
const TIMEOUT_MS = 300_000;

const fork = (at: number, blockPeriodSeconds: number, change: Partial<Fork> = {}): Fork => ({
  block: at,
  blockPeriodSeconds,
  requestTimeoutSeconds: 6,
  maxRequestTimeoutSeconds: 30,
  ...change,
});

async function plainNode(): Promise<PlainNode> {
  const node = await PlainNode.create(binary!, generateNodeKey().nodekey);
  onTestFinished(() => node.remove());
  return node;
}

const reaches = (node: PlainNode, number: number) =>
  expect.poll(() => node.head(), POLL_OPTIONS).toBeGreaterThanOrEqual(number);

const header = (node: PlainNode, number: number) =>
  block({ consensus: (_, method, params = []) => node.call(method, ...params) }, undefined as never, hex(number));

async function running(node: PlainNode): Promise<RunningChain['transitions']> {
  type Info = { protocols: { eth: { config: Partial<RunningChain> } } };
  return (await node.call<Info>('admin_nodeInfo')).protocols.eth.config.transitions ?? [];
}

const blocksOf = async (node: PlainNode) => (await running(node)).map((entry) => entry.block);

/** One validator with 1-second blocks, and members. They run their pods' commands under the operator's decisions. */
class Network {
  /** The Consortium's `status.transitions`. */
  records: ForkRecord[] = [];
  readonly #nodes: readonly PlainNode[];
  readonly #genesis: string;
  readonly #stops = new Map<PlainNode, Awaited<ReturnType<typeof runPod>>>();

  private constructor(nodes: readonly PlainNode[], algorithm: 'QBFT' | 'IBFT') {
    this.#nodes = nodes;
    const forks = { homesteadBlock: 0, eip150Block: 0, eip155Block: 0, eip158Block: 0, byzantiumBlock: 0 };
    const consensus = { [algorithm.toLowerCase()]: { blockperiodseconds: 1, requesttimeoutseconds: 4 } };
    this.#genesis = JSON.stringify({
      config: { chainId: 1337, ...forks, ...consensus },
      gasLimit: '0x47b760',
      difficulty: '0x1',
      mixHash: ISTANBUL_MIX_HASH,
      extraData: extraData(algorithm, [nodes[0]!.key.address]),
      alloc: {},
    });
  }

  static async create(algorithm: 'QBFT' | 'IBFT' = 'QBFT') {
    const [validator, member, newMember] = [await plainNode(), await plainNode(), await plainNode()];
    return { network: new Network([validator, member, newMember], algorithm), validator, member, newMember };
  }

  /** @param template transitions of the pod template, if it is outdated */
  async restart(node: PlainNode, template?: readonly Fork[]): Promise<void> {
    await this.#stops.get(node)?.();
    const current = withForks(
      this.#genesis,
      this.records.filter((record) => !isDropped(record)),
    );
    const { text, configHash } = template ? withForks(this.#genesis, template) : current;
    const peers = this.#nodes.map((one) => one.enode());
    const lists = transitionsFile(current, this.records);
    this.#stops.set(node, await runPod(node, { genesis: text, configHash, peers, lists }, {}));
    await reaches(node, 0);
  }

  async kill(node: PlainNode): Promise<void> {
    await this.#stops.get(node)?.('SIGKILL');
  }

  reports(node: PlainNode) {
    return Promise.all([running(node), node.head()]).then(([transitions, head]) =>
      reportTransitions(this.records, { transitions, head, rejected: [], header: (number) => header(node, number) }),
    );
  }

  /** Reconciles `spec.transitions` with what the validator reports. Returns the state of each record. */
  async reconcile(declared: readonly Fork[]): Promise<unknown[]> {
    const validator = this.#nodes[0]!;
    const nodes = [{ validator: true, reports: await this.reports(validator) }];
    const periodBefore = (_: number, earlier: readonly ForkRecord[]) =>
      earlier.findLast((record) => !isDropped(record))?.blockPeriodSeconds ?? 1;
    const recorded = withOutcomes(this.records, { nodes, remoteValidators: 0, periodBefore });
    const { accepted, refusal } = decideForks({
      declared,
      recorded,
      stored: new Set(),
      ofGenesis: [],
      head: await validator.head(),
      old: true,
      // No margin for a rollout, so that the chain need not be long.
      network: { validators: 0, members: 0, blockPeriodSeconds: 1, requestTimeoutSeconds: 4 },
    });
    expect(refusal).toBeUndefined();
    this.records = forkRecords(recorded, accepted);
    return this.records.map(({ state }) => state);
  }

  async expectSameHead(member: PlainNode): Promise<void> {
    const head = await this.#nodes[0]!.head();
    await reaches(member, head);
    expect((await header(member, head)).hash).toBe((await header(this.#nodes[0]!, head)).hash);
  }
}

describe.skipIf(!binary)('the pod of a node whose volume has passed a transition (GOQUORUM_BIN)', () => {
  it(
    'keeps the stored transitions until the outcome is known, and never drops an unknown one',
    async () => {
      const { network, validator } = await Network.create();
      await network.restart(validator);
      await reaches(validator, 3);
      await network.kill(validator);
      const late = fork(2, 1);
      network.records = [{ ...late, passed: false, state: 'Pending' }];
      await network.restart(validator);
      expect(await blocksOf(validator)).toEqual([]);

      network.records = [{ ...late, passed: true, state: 'Applied' }];
      await network.restart(validator);
      expect(await blocksOf(validator)).toEqual([2]);

      network.records = [{ ...fork(3, 1), passed: true, state: 'Applied' }];
      await expect(network.restart(validator)).rejects.toThrow(/transition at block 2 that the Consortium lacks/);
    },
    TIMEOUT_MS,
  );
});

describe.skipIf(!binary || !process.env.QUORUM_NIGHTLY)('a missed transition (GOQUORUM_BIN, QUORUM_NIGHTLY)', () => {
  it(
    'reaches no validator, lets a member that had it recover, and succeeds at a later block',
    async () => {
      const { network, validator, member, newMember } = await Network.create();
      await network.restart(validator);
      const missed = fork((await validator.head()) + 8, 3);
      expect(await network.reconcile([missed])).toEqual(['Pending']);
      await network.restart(member);
      await reaches(validator, missed.block + 2);

      const diagnosis = async () => {
        const { number, time } = await header(member, await member.head());
        const syncing = (await member.call('eth_syncing')) !== false;
        const peers = Number(await member.call('net_peerCount'));
        const status = { time: new Date().toISOString(), blockNumber: number, blockTime: time, syncing, peers };
        const integrity = { transitions: await network.reports(member) };
        return rejectedBlocks(observeServing({ integrity }, status)) ?? '';
      };
      await expect.poll(diagnosis, POLL_OPTIONS).toMatch(`rejects block ${missed.block},`);

      // The pod returns before the operator has noticed, and again with its outdated template.
      await network.restart(validator);
      expect(await network.reconcile([missed])).toEqual(['Missed']);
      await network.restart(validator, [missed]);
      expect(await blocksOf(validator)).toEqual([]);
      await network.restart(member);
      await network.expectSameHead(member);

      const moved = { ...missed, block: (await validator.head()) + 10 };
      expect(await network.reconcile([moved])).toEqual(['Missed', 'Pending']);
      await network.restart(validator);
      await reaches(validator, moved.block + 1);
      expect(await network.reconcile([moved])).toEqual(['Missed', 'Applied']);
      expect((await header(validator, moved.block + 1)).time - (await header(validator, moved.block)).time).toBe(3);
      // The member has imported the block without the transition.
      await reaches(member, moved.block);
      await network.restart(member);
      expect(await blocksOf(member)).toEqual([moved.block]);
      await network.restart(newMember);
      await network.expectSameHead(newMember);
      await network.expectSameHead(member);
    },
    TIMEOUT_MS,
  );

  // docs/runbooks/TransitionMissed.md, "Repair a network that got the transition too late".
  it.each([
    ['a first transition was stored after its block', []],
    ['geth init refuses a second transition', [fork(2, 1)]],
  ])(
    'is repaired on the only validator if %s',
    async (_, earlier) => {
      const { network, validator, newMember } = await Network.create();
      const missed = fork(4, 3);
      const declared = [...earlier, missed];
      // Without records a pod runs plain `geth init`.
      await network.restart(validator, earlier);
      await reaches(validator, 7);
      const sealed = await header(validator, 7);
      const damage = network.restart(validator, declared);
      if (earlier.length > 0) await expect(damage).rejects.toThrow(/mismatching transitions/);
      else await damage.then(async () => reaches(validator, (await validator.head()) + 1));
      network.records = declared.map((one) => ({ ...one, passed: true }));

      // 1. Upgrade the operator, which replaces a crashing pod at once.
      if (earlier.length > 0) await network.restart(validator);
      expect(await network.reconcile(declared)).toEqual([...earlier.map(() => 'Applied'), 'Missed']);
      // 2. Remove the transition from the spec.
      await network.reconcile(earlier);
      // 3. Allow the restart.
      await network.restart(validator);
      expect(await blocksOf(validator)).toEqual(earlier.map((one) => one.block));
      expect(await header(validator, 7)).toEqual(sealed);
      await reaches(validator, (await validator.head()) + 2);
      // 4. Add a member.
      await network.restart(newMember);
      await network.expectSameHead(newMember);
    },
    TIMEOUT_MS,
  );

  it.each([
    ['Applied', true],
    ['Missed', false],
  ])(
    'a switch to QBFT is %s by the format of its block',
    async (state, inTime) => {
      const { network, validator } = await Network.create('IBFT');
      const change = fork(3, 1, { algorithm: 'QBFT' });
      await network.restart(validator, inTime ? [change] : []);
      await reaches(validator, 4);
      network.records = [{ ...change, passed: true }];
      expect(await network.reports(validator)).toMatchObject([{ algorithm: inTime ? 'QBFT' : 'IBFT' }]);
      expect(await network.reconcile([change])).toEqual([state]);
    },
    TIMEOUT_MS,
  );
});
