import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { consensusDefaults } from '@quorum-operator/common/api/consortium.ts';
import { createGenesis } from '@quorum-operator/common/ethereum/genesis.ts';
import { generateNodeKey, type NodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { firstRunFlags } from '@quorum-operator/operator/controllers/quorum-node/build/geth-containers.ts';
import { gethFlags } from '@quorum-operator/operator/controllers/quorum-node/build/geth-flags.ts';

export const CHAIN_ID = 83210;

export interface LocalNode {
  readonly key: NodeKey;
  readonly folder: string;
  readonly peerPort: number;
  readonly httpPort: number;
  readonly wsPort: number;
  readonly metricsPort: number;
  process?: ChildProcess;
}

export interface LocalNetworkOptions {
  readonly validators: number;
  /** Number of non-validators. They follow the validators in `nodes`. Default 0. */
  readonly members?: number;
  /** `uncapped` omits the cap from the genesis, as in imported networks. Defaults to the value for new networks. */
  readonly maxRequestTimeoutSeconds?: number | 'uncapped';
  /** Overrides the operator's --miner.recommit. */
  readonly recommit?: string;
  /** Accounts of the genesis. Default: none. */
  readonly alloc?: Parameters<typeof createGenesis>[0]['alloc'];
  /** Enables gas prices from block 0, as an imported genesis can. */
  readonly gasHasPrice?: boolean;
  /** The block gas limit. Defaults to the value for new networks. */
  readonly gasLimit?: string;
  /** Default Archive. */
  readonly gcMode?: 'Archive' | 'Full';
  /** `spec.rpc.tracing.enabled` of every node. */
  readonly tracing?: boolean;
  /** Enables GraphQL, as on nodes that reference a signer. */
  readonly graphql?: boolean;
  /** `spec.extraArgs` of every node. */
  readonly extraArgs?: readonly string[];
  /** Default QBFT. */
  readonly algorithm?: 'QBFT' | 'IBFT';
  /** Defaults to the value for new networks. */
  readonly epochLength?: number;
  readonly blockPeriodSeconds?: number;
  /** Keys of the first nodes. Other nodes get keys from the operator's generator. */
  readonly keys?: readonly NodeKey[];
  /**
   * Performs the first run that the operator's pods do on an empty volume. Default false, because it has no effect when
   * all keys sort alike, as generated keys do.
   */
  readonly firstRun?: boolean;
  /** Keys, genesis and peer lists that an operator produced, by node index. Hosts in enodes are replaced. */
  readonly given?: {
    readonly keys: readonly NodeKey[];
    genesis(index: number): string;
    staticNodes(index: number): readonly string[];
    permissionedNodes(index: number): readonly string[];
  };
  /** The Tessera of every node: its URL, and the folder with ca.crt, tls.crt and tls.key. */
  readonly transactionManager?: { readonly url: string; readonly folder: string };
  /** Alternative to `transactionManager`: one Tessera per member, in member order. Validators then have none. */
  readonly memberTesseras?: readonly { readonly url: string; readonly folder: string }[];
  /** If false, the genesis enables Berlin and has no private transactions. Default true. */
  readonly privacy?: boolean;
  /** `genesis.create.privacyEnhancements`. */
  readonly privacyEnhancements?: boolean;
  /** A keystore account for geth to unlock. The operator never does this; tests use it to show geth's behaviour. */
  readonly unlocked?: { readonly keystore: string; readonly address: string; readonly passwordFile: string };
  /** Runs a single Raft node on this port instead of QBFT. The operator never does this. */
  readonly raftPort?: number;
}

/**
 * Runs real GoQuorum processes on loopback, without a cluster, using the operator's genesis and flags. Only ports and
 * paths are replaced.
 */
export class LocalNetwork {
  readonly nodes: readonly LocalNode[];
  readonly #binary: string;
  readonly #folder: string;
  readonly #options: LocalNetworkOptions;

  private constructor(binary: string, folder: string, nodes: readonly LocalNode[], options: LocalNetworkOptions) {
    this.#options = options;
    this.#binary = binary;
    this.#folder = folder;
    this.nodes = nodes;
  }

  get validators(): readonly LocalNode[] {
    return this.nodes.slice(0, this.#options.validators);
  }

  static async start(binary: string, options: LocalNetworkOptions): Promise<LocalNetwork> {
    const { validators, members = 0, maxRequestTimeoutSeconds } = options;
    const folder = mkdtempSync(join(tmpdir(), 'goquorum-network-'));
    const nodes: LocalNode[] = [];
    for (let index = 0; index < validators + members; index++) {
      const own = join(folder, index < validators ? `validator-${index}` : `member-${index - validators}`);
      mkdirSync(join(own, 'empty-keystore'), { recursive: true });
      const [peerPort, httpPort] = [await freePort(), await freePort()];
      const [wsPort, metricsPort] = [await freePort(), await freePort()];
      nodes.push({
        key: (options.given?.keys ?? options.keys)?.[index] ?? generateNodeKey(),
        folder: own,
        peerPort,
        httpPort,
        wsPort,
        metricsPort,
      });
    }
    const network = new LocalNetwork(binary, folder, nodes, options);
    const genesis = createGenesis({
      ...consensusDefaults,
      chainId: CHAIN_ID,
      algorithm: options.algorithm ?? 'QBFT',
      blockPeriodSeconds: options.blockPeriodSeconds ?? consensusDefaults.blockPeriodSeconds,
      epochLength: options.epochLength ?? consensusDefaults.epochLength,
      ...(typeof maxRequestTimeoutSeconds === 'number' && { maxRequestTimeoutSeconds }),
      gasLimit: options.gasLimit ?? '60000000',
      alloc: options.alloc ?? {},
      privacy: options.privacy ?? true,
      privacyEnhancements: options.privacyEnhancements,
      validators: network.validators.map(({ key }) => key.address),
      createdAt: '2026-01-01T00:00:00Z',
    });
    const capped = maxRequestTimeoutSeconds === 'uncapped' ? withoutCap(genesis.json) : genesis.json;
    const priced = options.gasHasPrice ? capped.replace('"isQuorum"', '"enableGasPriceBlock":0,$&') : capped;
    const json = options.raftPort === undefined ? priced : forRaft(priced);
    for (const node of nodes) {
      network.#prepare(node, options.given?.genesis(nodes.indexOf(node)) ?? json);
      await network.run(node);
    }
    return network;
  }

  #prepare(node: LocalNode, genesis: string): void {
    const { given, raftPort } = this.#options;
    const index = this.nodes.indexOf(node);
    const query = `discport=0${raftPort === undefined ? '' : `&raftport=${raftPort}`}`;
    const here = this.nodes.map(({ key, peerPort }) => `enode://${key.publicKey}@127.0.0.1:${peerPort}?${query}`);
    // Match the given enodes by public key, because their hosts are Service names.
    const local = (enodes: readonly string[]) =>
      here.filter((enode) => enodes.some((one) => one.includes(enode.slice(8, 8 + 128))));
    writeFileSync(join(node.folder, 'nodekey'), node.key.nodekey, { mode: 0o400 });
    const lists = {
      'static-nodes.json': given ? local(given.staticNodes(index)) : here,
      'permissioned-nodes.json': given ? local(given.permissionedNodes(index)) : here,
    };
    for (const [file, enodes] of Object.entries(lists)) writeFileSync(join(node.folder, file), JSON.stringify(enodes));
    const refusal = this.initialise(node, genesis);
    if (refusal !== undefined) throw new Error(`geth init: ${refusal}`);
    if (this.#options.firstRun) this.firstRun(node);
  }

  genesis(node: LocalNode): string {
    return readFileSync(join(node.folder, 'genesis.json'), 'utf8');
  }

  /** Runs `geth init` on a stopped node, as its pod does. Returns geth's error message, or undefined on success. */
  initialise(node: LocalNode, genesis: string): string | undefined {
    const file = join(node.folder, 'genesis.json');
    writeFileSync(file, genesis);
    const { status, stderr } = spawnSync(this.#binary, ['--datadir', node.folder, 'init', file], {
      env: { PRIVATE_CONFIG: 'ignore', PATH: process.env.PATH },
      encoding: 'utf8',
    });
    return status === 0 ? undefined : (/^Fatal: (.*)$/m.exec(stderr)?.[1] ?? `exit code ${status}`);
  }

  /** Runs the step that follows a pod's first `geth init`. */
  firstRun(node: LocalNode): void {
    const { status, stderr } = spawnSync(this.#binary, firstRunFlags(node.folder, CHAIN_ID), {
      env: { PRIVATE_CONFIG: 'ignore', PATH: process.env.PATH },
      encoding: 'utf8',
    });
    if (status !== 0) throw new Error(`first run: exit code ${status}: ${stderr}`);
  }

  /** @param without flags to omit, for tests of their effect */
  async run(node: LocalNode, without: readonly string[] = []): Promise<void> {
    const log = openSync(join(node.folder, 'geth.log'), 'a');
    const { validators, memberTesseras } = this.#options;
    const transactionManager =
      memberTesseras?.[this.nodes.indexOf(node) - validators] ?? this.#options.transactionManager;
    const options = { ...this.#options, ...(transactionManager && { transactionManager }) };
    const flags = (await localFlags(node, options)).filter((flag) => !without.includes(flag));
    node.process = spawn(this.#binary, flags, {
      stdio: ['ignore', log, log],
      env: { ...(transactionManager ? {} : { PRIVATE_CONFIG: 'ignore' }), PATH: process.env.PATH },
    });
  }

  /** Returns the exit code, or null if the signal killed the process. */
  async stop(node: LocalNode, signal: NodeJS.Signals): Promise<number | null> {
    const child = node.process;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return child?.exitCode ?? null;
    const ended = new Promise<number | null>((resolve) => child.once('exit', (code) => resolve(code)));
    child.kill(signal);
    return ended;
  }

  async call<T>(node: LocalNode, method: string, params: readonly unknown[] = []): Promise<T> {
    const response = await fetch(`http://127.0.0.1:${node.httpPort}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }),
    });
    const { result, error } = (await response.json()) as { result: T; error?: { message: string } };
    if (error !== undefined) throw new Error(`${method}: ${error.message}`);
    return result;
  }

  async blockNumber(node: LocalNode): Promise<number> {
    return Number(await this.call<string>(node, 'eth_blockNumber'));
  }

  /** Errors count as false, because a node may still be starting. */
  async until(description: string, seconds: number, condition: () => Promise<boolean>): Promise<void> {
    await poll(condition, { what: description, timeoutMs: seconds * 1000, everyMs: 250 }).catch(
      async (error: Error) => {
        const log = readFileSync(join(this.nodes[0]!.folder, 'geth.log'), 'utf8').split('\n').slice(-15);
        throw new Error([error.message, await this.describeNodes(), ...log].join('\n'));
      },
    );
  }

  async describeNodes(): Promise<string> {
    const lines = this.nodes.map(async (node, index) => {
      try {
        const calls = ['eth_blockNumber', 'net_peerCount', 'istanbul_candidates', 'istanbul_getValidators'];
        const results = await Promise.all(calls.map((method) => this.call(node, method)));
        return `${index} ${node.key.address}: ${results.map((result) => JSON.stringify(result)).join(' ')}`;
      } catch {
        return `${index} ${node.key.address}: not responding`;
      }
    });
    return (await Promise.all(lines)).join('\n');
  }

  async remove(): Promise<void> {
    await Promise.all(this.nodes.map((node) => this.stop(node, 'SIGKILL')));
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

/** Returns the operator's geth flags, with ports and paths that are unique on this host. */
async function localFlags(
  node: LocalNode,
  {
    transactionManager,
    unlocked,
    recommit,
    gasLimit = '60000000',
    gcMode,
    raftPort,
    tracing,
    graphql,
    extraArgs = [],
  }: LocalNetworkOptions,
): Promise<string[]> {
  const replaced: Record<string, string> = {
    '--datadir': node.folder,
    '--keystore': unlocked?.keystore ?? join(node.folder, 'empty-keystore'),
    '--nodekey': join(node.folder, 'nodekey'),
    '--port': String(node.peerPort),
    '--http.port': String(node.httpPort),
    '--ws.port': String(node.wsPort),
    '--metrics.port': String(node.metricsPort),
    ...(recommit ? { '--miner.recommit': recommit } : {}),
    ...(transactionManager
      ? {
          '--ptm.tls.rootca': join(transactionManager.folder, 'ca.crt'),
          '--ptm.tls.clientcert': join(transactionManager.folder, 'tls.crt'),
          '--ptm.tls.clientkey': join(transactionManager.folder, 'tls.key'),
        }
      : {}),
  };
  const flags = gethFlags({
    chainId: CHAIN_ID,
    gasLimit,
    verbosity: 3,
    gcMode,
    tracing,
    graphql,
    tesseraUrl: transactionManager?.url,
    extraArgs: [
      ...extraArgs,
      ...(unlocked
        ? ['--allow-insecure-unlock', '--unlock', unlocked.address, '--password', unlocked.passwordFile]
        : []),
      ...(raftPort === undefined
        ? []
        : [
            ...['--raft', '--raftport', String(raftPort), '--raftlogdir', node.folder],
            ...['--miner.etherbase', node.key.address],
          ]),
    ],
  });
  return flags.map((flag, index) => replaced[flags[index - 1] ?? ''] ?? flag);
}

function withoutCap(json: string): string {
  const genesis = JSON.parse(json) as { config: { qbft: Record<string, unknown> } };
  const cap = Object.keys(genesis.config.qbft).find((key) => key.toLowerCase() === 'maxrequesttimeoutseconds');
  if (cap) delete genesis.config.qbft[cap];
  return JSON.stringify(genesis);
}

/** GoQuorum runs Raft only if the genesis has no consensus settings. */
function forRaft(json: string): string {
  const { config, ...genesis } = JSON.parse(json) as { config: Record<string, unknown> };
  const { qbft: _, ibft: __, istanbul: ___, ...rest } = config;
  return JSON.stringify({ ...genesis, config: rest });
}
