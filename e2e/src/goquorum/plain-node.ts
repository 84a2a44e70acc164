import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { enodeUrl, type NodeKey, nodeIdentity } from '@quorum-operator/common/ethereum/node-key.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { type DataReport, parseReport } from '@quorum-operator/operator/domain/chain-data/report.ts';
import { ADOPTION_SCRIPT } from '@quorum-operator/operator/domain/chain-data/script.ts';

const run = promisify(execFile);

/** A real GoQuorum process with none of the operator's flags, as in a user's existing network. */
export class PlainNode {
  readonly folder = mkdtempSync(join(tmpdir(), 'goquorum-plain-'));
  readonly dataDirectory = join(this.folder, 'data');
  readonly genesisFile = join(this.folder, 'genesis.json');
  readonly key: NodeKey;
  readonly peerPort: number;
  readonly httpPort: number;
  /** The arguments of the last start. */
  args: readonly string[] = [];
  readonly #binary: string;
  readonly #env: NodeJS.ProcessEnv;
  #process: ChildProcess | undefined;

  private constructor(binary: string, nodekey: string, peerPort: number, httpPort: number) {
    this.#binary = binary;
    this.#env = { PRIVATE_CONFIG: 'ignore', PATH: process.env.PATH };
    this.key = { nodekey, ...nodeIdentity(nodekey) };
    this.peerPort = peerPort;
    this.httpPort = httpPort;
    mkdirSync(join(this.dataDirectory, 'geth'), { recursive: true });
    writeFileSync(join(this.dataDirectory, 'geth/nodekey'), nodekey);
  }

  static async create(binary: string, nodekey: string): Promise<PlainNode> {
    return new PlainNode(binary, nodekey, await freePort(), await freePort());
  }

  get url(): string {
    return `http://127.0.0.1:${this.httpPort}`;
  }

  get running(): boolean {
    return this.#process?.exitCode === null && this.#process.signalCode === null;
  }

  get log(): string {
    return readFileSync(join(this.folder, 'geth.log'), 'utf8');
  }

  enode(host = '127.0.0.1'): string {
    return enodeUrl(this.key.publicKey, host, this.peerPort);
  }

  /** Returns whether `geth init` accepts the genesis. */
  init(genesis: string): Promise<boolean> {
    writeFileSync(this.genesisFile, genesis);
    return run(this.#binary, ['--datadir', this.dataDirectory, 'init', this.genesisFile], { env: this.#env }).then(
      () => true,
      () => false,
    );
  }

  start(flags: readonly string[], peers: readonly string[] = []): void {
    writeFileSync(join(this.dataDirectory, 'geth/static-nodes.json'), JSON.stringify(peers));
    this.args = [
      ...['--datadir', this.dataDirectory, '--nodiscover', '--nat', 'none', '--ipcdisable', '--cache', '16'],
      ...['--syncmode', 'full', '--mine', '--miner.threads', '1', '--port', String(this.peerPort)],
      ...['--http', '--http.port', String(this.httpPort), '--http.api', 'admin,eth,debug,miner,net,web3,istanbul'],
      ...flags,
    ];
    const log = openSync(join(this.folder, 'geth.log'), 'a');
    this.#process = spawn(this.#binary, this.args, { stdio: ['ignore', log, log], env: this.#env });
    closeSync(log);
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    if (!this.running) return;
    this.#process!.kill(signal);
    await once(this.#process!, 'exit');
  }

  async call<T>(method: string, ...params: readonly unknown[]): Promise<T> {
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params });
    const response = await fetch(this.url, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
    const { result, error } = (await response.json()) as { result: T; error?: { message: string } };
    if (error) throw new Error(`${method}: ${error.message}`);
    return result;
  }

  /** The latest block number, or -1 while the node does not respond. */
  head(): Promise<number> {
    return this.call('eth_blockNumber').then(Number, () => -1);
  }

  /** Runs the script of the adoption Job on the data of the stopped node. `genesisFile` may be compressed. */
  async inspect(genesisFile: string = this.genesisFile): Promise<DataReport> {
    const scratch = mkdtempSync(join(this.folder, 'scratch-'));
    const report = join(scratch, 'report');
    const env = { ...this.#env, DATA: this.dataDirectory, GENESIS: genesisFile, SCRATCH: scratch, REPORT: report };
    await run('/bin/sh', ['-c', `geth() { "$0" "$@"; }\n${ADOPTION_SCRIPT}`, this.#binary], { env });
    // The kubelet keeps the last 4096 bytes of a termination message.
    return parseReport(readFileSync(report, 'utf8').slice(-4096))!;
  }

  async remove(): Promise<void> {
    await this.stop('SIGKILL');
    rmSync(this.folder, { recursive: true, force: true });
  }
}
