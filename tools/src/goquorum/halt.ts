import { setTimeout as sleep } from 'node:timers/promises';
import { consensusDefaults } from '@quorum-operator/common/api/consortium.ts';
import { diagnose, type WatchedValidator } from '@quorum-operator/operator/controllers/quorum-node/recovery/decide.ts';
import { Load } from './load.ts';
import { LocalNetwork, type LocalNetworkOptions, type LocalNode } from './local-network.ts';

/** The response to a chain that stays halted after a quorum of validators is back. */
export type Remedy = 'nothing' | 'operator' | 'all at once';

export interface HaltResult {
  /** Seconds from the return of the missing validators to the next block, or undefined on timeout. */
  readonly seconds?: number | undefined;
  readonly restarts: number;
}

export interface HaltOptions {
  readonly network: LocalNetworkOptions;
  /** Transactions per second, or 0 for an idle chain. */
  readonly perSecond: number;
  /** Seconds without a quorum. */
  readonly haltSeconds: number;
  readonly remedy: Remedy;
  /** Timeout for the next block. */
  readonly timeoutSeconds: number;
}

/** Downtime of a restarted process, which simulates pod creation. */
const DOWNTIME_SECONDS = 5;
/** Maximum block age that the operator treats as fresh with these settings. */
const FRESH_SECONDS = 3 * consensusDefaults.blockPeriodSeconds + 2 * consensusDefaults.requestTimeoutSeconds;

/** Kills one validator more than the network tolerates, restarts them, and measures the time to the first block. */
export async function haltAndRecover(binary: string, options: HaltOptions): Promise<HaltResult> {
  const network = await LocalNetwork.start(binary, options.network);
  const load = new Load(network, options.perSecond || 1);
  try {
    const validators = network.validators;
    const heads = () => Promise.all(validators.map((node) => network.blockNumber(node).catch(() => -1)));
    await network.until('block 5 at every validator', 120, async () => (await heads()).every((head) => head >= 5));
    if (options.perSecond > 0) load.start();
    const missing = validators.slice(Math.ceil((2 * validators.length) / 3) - 1);
    const survivors = validators.filter((node) => !missing.includes(node));
    await Promise.all(missing.map((node) => network.stop(node, 'SIGKILL')));
    await sleep(options.haltSeconds * 1000);
    const haltedAtBlock = Math.max(...(await heads()));
    await Promise.all(missing.map((node) => network.run(node)));
    const returned = Date.now();
    const moved = async () => Math.max(...(await heads())) > haltedAtBlock;
    const runner = new RemedyRunner(network, returned - options.haltSeconds * 1000, options.network);
    const remedy = runner.run(options.remedy, survivors);
    const deadline = returned + options.timeoutSeconds * 1000;
    let seconds: number | undefined;
    while (seconds === undefined && Date.now() < deadline) {
      if (await moved()) seconds = (Date.now() - returned) / 1000;
      else await sleep(250);
    }
    runner.ended = true;
    await remedy;
    return { seconds, restarts: runner.restarts };
  } finally {
    await load.stop();
    await network.remove();
  }
}

class RemedyRunner {
  restarts = 0;
  ended = false;
  readonly #network: LocalNetwork;
  readonly #options: LocalNetworkOptions;
  readonly #started: Map<LocalNode, Date>;
  #quorumSince: Date | undefined;

  constructor(network: LocalNetwork, haltedAt: number, options: LocalNetworkOptions) {
    this.#network = network;
    this.#options = options;
    this.#started = new Map(network.validators.map((node) => [node, new Date(haltedAt - 60_000)]));
  }

  async run(remedy: Remedy, survivors: readonly LocalNode[]): Promise<void> {
    const returned = this.#network.validators.filter((node) => !survivors.includes(node));
    for (const node of returned) this.#started.set(node, new Date());
    if (remedy === 'all at once') await Promise.all(survivors.map((node) => this.#restart(node)));
    while (remedy === 'operator' && !this.ended) {
      await this.#step();
      await sleep(2_000); // the operator reconciles every five seconds
    }
  }

  /** Runs the operator's halt diagnosis on the validators and carries out its result. */
  async #step(): Promise<void> {
    const nodes = this.#network.validators;
    const watched = await Promise.all(nodes.map((node) => this.#watch(node)));
    const diagnosis = diagnose({
      now: new Date(),
      validators: nodes.map(({ key }) => key.address.toLowerCase()),
      watched,
      freshSeconds: FRESH_SECONDS,
      quorumSince: this.#quorumSince,
      blockPeriodSeconds: consensusDefaults.blockPeriodSeconds,
      requestTimeoutSeconds: consensusDefaults.requestTimeoutSeconds,
      maxRequestTimeoutSeconds:
        this.#options.maxRequestTimeoutSeconds === 'uncapped'
          ? undefined
          : (this.#options.maxRequestTimeoutSeconds ?? consensusDefaults.maxRequestTimeoutSeconds),
    });
    if (diagnosis.kind !== 'no-agreement') this.#quorumSince = undefined;
    else this.#quorumSince ??= new Date();
    if (diagnosis.kind === 'disconnected') await this.#connect();
    if (diagnosis.kind !== 'no-agreement' || diagnosis.step.kind !== 'restart' || this.ended) return;
    const names = diagnosis.step.nodes;
    await Promise.all(nodes.filter(({ folder }) => names.includes(folder)).map((node) => this.#restart(node)));
  }

  async #watch(node: LocalNode): Promise<WatchedValidator> {
    const call = <T>(method: string, params: unknown[] = []) => this.#network.call<T>(node, method, params);
    const common = { name: node.folder, address: node.key.address.toLowerCase(), startedAt: this.#started.get(node) };
    try {
      const [peers, latest] = await Promise.all([
        call<{ id: string }[]>('admin_peers'),
        call<{ timestamp: string }>('eth_getBlockByNumber', ['latest', false]),
      ]);
      const ids = peers.map(({ id }) => `0x${id.slice(-40)}`);
      return { ...common, up: true, lastBlock: new Date(Number(latest.timestamp) * 1000), peers: ids };
    } catch {
      return { ...common, up: false, peers: [] };
    }
  }

  async #connect(): Promise<void> {
    const nodes = this.#network.validators;
    const calls = nodes.flatMap((node) =>
      nodes
        .filter((other) => other !== node)
        .map(({ key, peerPort }) =>
          this.#network.call(node, 'admin_addPeer', [`enode://${key.publicKey}@127.0.0.1:${peerPort}?discport=0`]),
        ),
    );
    await Promise.allSettled(calls);
  }

  async #restart(node: LocalNode): Promise<void> {
    await this.#network.stop(node, 'SIGTERM');
    await sleep(DOWNTIME_SECONDS * 1000);
    await this.#network.run(node);
    this.#started.set(node, new Date());
    this.restarts += 1;
  }
}
