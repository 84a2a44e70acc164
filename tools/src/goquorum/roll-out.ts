import { setTimeout as sleep } from 'node:timers/promises';
import { consensusDefaults } from '@quorum-operator/common/api/consortium.ts';
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { GatewayClient, GatewayTarget } from '@quorum-operator/operator/domain/gateway-client/client.ts';
import { ranForWholeWindow } from '@quorum-operator/operator/domain/rollout/pace.ts';
import type { OtherNode } from '@quorum-operator/operator/domain/rollout/rules.ts';
import { rollout, successor } from '@quorum-operator/operator/domain/rollout/rules.ts';
import {
  block,
  proposalsIn,
  readSeals,
  sealWindow,
  silenceCounts,
  silentValidators,
} from '@quorum-operator/operator/domain/rollout/seals.ts';
import type { LocalNetwork, LocalNode } from './local-network.ts';

/** Maximum block age that the operator treats as fresh with these settings. */
const FRESH_SECONDS = 3 * consensusDefaults.blockPeriodSeconds + 2 * consensusDefaults.requestTimeoutSeconds;
const DEADLINE_SECONDS = 300;

export interface Step {
  readonly node: string;
  /** Seconds that the node waited for its turn. */
  readonly waited: number;
  /** Exit code of geth, or null if a signal killed it. */
  readonly exitCode: number | null;
  /** Seconds from the node's stop until it had recovered. */
  readonly seconds: number;
}

/** A fake gateway client that sends the same requests directly to the nodes' loopback ports. */
function directGatewayClient(network: LocalNetwork): Pick<GatewayClient, 'consensus'> {
  return {
    consensus: (target: GatewayTarget, method: string, params: readonly unknown[] = []) =>
      network.call<unknown>(network.nodes.find(({ httpPort }) => httpPort === target.port)!, method, params),
  };
}

const targetOf = (node: LocalNode): GatewayTarget => ({
  address: '127.0.0.1',
  port: node.httpPort,
  servername: '',
  caBundle: '',
});

/**
 * Restarts every node once by the operator's rollout rules: members first, then each validator once all are sealing.
 * @param awaySeconds downtime of each process, which simulates pod creation
 */
export async function rollOut(
  network: LocalNetwork,
  awaySeconds: number,
  log: (line: string) => void,
): Promise<Step[]> {
  const members = network.nodes.filter((node) => !network.validators.includes(node));
  const outdated = [...members, ...network.validators];
  const steps: Step[] = [];
  const started = new Map<LocalNode, Date>();
  const nameOf = (node: LocalNode) => {
    const index = network.validators.indexOf(node);
    return index >= 0 ? `validator ${index + 1}` : `member ${members.indexOf(node) + 1}`;
  };
  await network.until('every node has blocks', 60, async () => {
    const heads = await Promise.all(network.nodes.map((node) => network.blockNumber(node)));
    return heads.every((head) => head > 0);
  });
  while (outdated.length > 0) {
    const node = outdated[0]!;
    const startedAt = Date.now();
    await waitForTurn(network, node, outdated, started);
    const stopped = Date.now();
    const exitCode = await network.stop(node, 'SIGTERM');
    await sleep(awaySeconds * 1000);
    await network.run(node);
    started.set(node, new Date());
    await counts(network, node, stopped);
    outdated.shift();
    const step = {
      node: nameOf(node),
      waited: (stopped - startedAt) / 1000,
      exitCode,
      seconds: (Date.now() - stopped) / 1000,
    };
    steps.push(step);
    log(`${step.node}: waited ${step.waited.toFixed(1)} s, back after ${step.seconds.toFixed(1)} s`);
  }
  return steps;
}

/** @param started start times of the nodes that were already restarted */
async function waitForTurn(
  network: LocalNetwork,
  node: LocalNode,
  outdated: readonly LocalNode[],
  started: ReadonlyMap<LocalNode, Date>,
): Promise<void> {
  const gateways = directGatewayClient(network);
  const peers = network.validators.filter((other) => other !== node);
  for (;;) {
    const seals = await readSeals(gateways, targetOf(node));
    const silent = silentValidators(seals);
    const others = await Promise.all(
      network.nodes.filter((other) => other !== node).map((other) => asOther(network, other, outdated)),
    );
    const age = Date.now() / 1000 - seals.headTime;
    const recentlyStarted = peers.find((other) => started.has(other) && !ranForWholeWindow(seals, started.get(other)!));
    const lastStart = Math.max(0, ...[...started.values()].map((time) => time.getTime()));
    const own = node.key.address.toLowerCase();
    const decision = rollout({
      role: network.validators.includes(node) ? 'Validator' : 'Member',
      pod: { uid: 'pod', revision: 'outdated', ready: true, terminating: false, running: true },
      inValidatorSet: seals.validators.includes(own),
      fresh: age <= FRESH_SECONDS,
      head: seals.head,
      staleSeconds: age - FRESH_SECONDS,
      running: peers.filter(runs).length,
      settledSeconds: (Date.now() - lastStart) / 1000,
      maxRequestTimeoutSeconds: consensusDefaults.maxRequestTimeoutSeconds,
      seals: {
        validators: seals.validators,
        silent,
        silenceCounts: silent.length === 0 || (await silenceCounts(gateways, targetOf(node), seals)),
        window: seals.head - seals.from + 1,
        ownSilent: seals.head - seals.from + 1 >= sealWindow(seals.validators.length) && silent.includes(own),
        startedRecently: recentlyStarted?.folder,
      },
      others,
      allowHalt: false,
    });
    if (decision.kind === 'restart') return;
    await sleep(500); // a quarter of a block period
  }
}

const runs = ({ process }: LocalNode) => process?.exitCode === null && process.signalCode === null;

async function asOther(network: LocalNetwork, node: LocalNode, outdated: readonly LocalNode[]): Promise<OtherNode> {
  const running = runs(node);
  return {
    name: node.folder,
    namespace: '',
    role: network.validators.includes(node) ? 'Validator' : 'Member',
    serving: running && (await isFresh(network, node)),
    restarting: !running,
    terminating: false,
    due: outdated.includes(node),
  };
}

/** Waits until the rollout rules consider the restarted node recovered. */
async function counts(network: LocalNetwork, node: LocalNode, stopped: number): Promise<void> {
  const gateways = directGatewayClient(network);
  const isValidator = network.validators.includes(node);
  let fromBlock: number | undefined;
  let readyAt: number | undefined;
  for (;;) {
    const ready = await network.blockNumber(node).then(
      () => true,
      () => false,
    );
    const fresh = ready && (await isFresh(network, node));
    const others = network.nodes.filter((other) => other !== node);
    const networkSeals = (await Promise.all(others.map((other) => isFresh(network, other)))).includes(true);
    let proposed = 0;
    let followed = 0;
    let counts = true;
    if (fresh) {
      const head = await network.blockNumber(node);
      fromBlock ??= head;
      followed = head - fromBlock;
      const proposals = await proposalsIn(gateways, targetOf(node), fromBlock + 1, head).catch(() => ({}));
      proposed = (proposals as Record<string, number>)[node.key.address.toLowerCase()] ?? 0;
      counts = proposed > 0 || (await silenceCounts(gateways, targetOf(node)));
    }
    const seconds = (Date.now() - stopped) / 1000;
    if (ready) readyAt ??= Date.now();
    const result = successor({
      ready,
      fresh,
      inValidatorSet: isValidator,
      followed,
      proposed,
      silenceCounts: counts,
      seconds,
      readySeconds: readyAt === undefined ? 0 : (Date.now() - readyAt) / 1000,
      networkSeals,
      headVerified: true,
      deadlineSeconds: DEADLINE_SECONDS,
    });
    if (result.kind === 'done') return;
    if (result.kind === 'failed') throw new Error(`${result.message}\n${await network.describeNodes()}`);
    await sleep(500); // a quarter of a block period
  }
}

async function isFresh(network: LocalNetwork, node: LocalNode): Promise<boolean> {
  const { time } = await block(directGatewayClient(network), targetOf(node), 'latest').catch(() => ({ time: 0 }));
  return Date.now() / 1000 - time <= FRESH_SECONDS;
}

/** Returns the longest gap between block timestamps in a range, in seconds. */
export async function longestGap(network: LocalNetwork, node: LocalNode, from: number, to: number): Promise<number> {
  const gateways = directGatewayClient(network);
  let longest = 0;
  let before = (await block(gateways, targetOf(node), hex(from))).time;
  for (let number = from + 1; number <= to; number++) {
    const { time } = await block(gateways, targetOf(node), hex(number));
    longest = Math.max(longest, time - before);
    before = time;
  }
  return longest;
}
