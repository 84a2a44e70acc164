import { spawn } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { blockLines } from './accounts.ts';
import { ExportFolder, readManifest } from './folder.ts';
import { openPayloadServer } from './payload-server.ts';
import type { PrivateRoot } from './private.ts';
import { type DumpedAccount, PRIVATE_STATE, PUBLIC_STATE, stateLines } from './state.ts';

interface ReplayOptions {
  readonly geth: string;
  /** geth's data directory. Blocks that it already contains are not executed again. */
  readonly datadir: string;
  readonly log: (message: string) => void;
}

/**
 * Executes the exported blocks and payloads in a local geth, and writes the resulting states. They contain every
 * account with its storage, which the gateway cannot list.
 * @returns the file names; the private state is omitted if it is empty or was not exported
 * @throws Error when a state root differs from the exported node's
 */
export async function replay(path: string, { geth, datadir, log }: ReplayOptions): Promise<string[]> {
  const manifest = await readManifest(path);
  const folder = await ExportFolder.open(path, manifest);
  const block = manifest.head.number;
  if (block === 0) throw new Error(`${path} contains no blocks. Export at least one block before you replay`);
  const expectedPrivate = await privateRoot(folder, block);
  const payloadServer = expectedPrivate && (await openPayloadServer(join(path, 'private.jsonl')));
  const run = (...args: string[]) =>
    runGeth(geth, ['--datadir', resolve(datadir), ...args], payloadServer?.socket ?? 'ignore');
  try {
    for await (const _ of run('init', join(path, 'genesis.json')));
    log(`Replaying blocks up to ${block}`);
    const chain = folder.files.filter(({ name }) => name.endsWith('.rlp')).map(({ name }) => join(path, name));
    // In archive mode, geth records the preimage of each hashed storage slot.
    for await (const _ of run('--gcmode', 'archive', 'import', ...chain));
    const dumped = accountsOf(run('dump', '--iterative', String(block)));
    await folder.write(PUBLIC_STATE, stateLines({ block, root: await publicRoot(folder, block) }, dumped));
    if (!expectedPrivate?.root) return [PUBLIC_STATE];
    const offline = ['--nodiscover', '--maxpeers', '0', '--port', '0', '--ipcdisable'];
    const privateAccounts = accountsOf(run('--gcmode', 'archive', ...offline, '--exec', dumpScript(block), 'console'));
    await folder.write(PRIVATE_STATE, stateLines({ block, root: expectedPrivate.root }, privateAccounts));
    return [PUBLIC_STATE, PRIVATE_STATE];
  } finally {
    await payloadServer?.close();
  }
}

const json = async <T>(path: string, name: string) => JSON.parse(await readFile(join(path, name), 'utf8')) as T;

/** Returns undefined if payloads were not exported. */
async function privateRoot({ path, files }: ExportFolder, head: number): Promise<PrivateRoot | undefined> {
  if (!files.some(({ name }) => name === 'private-root.json')) return undefined;
  const found = await json<PrivateRoot>(path, 'private-root.json');
  if (found.block === head) return found;
  throw new Error(
    `the export has blocks up to ${head}, but private payloads up to block ${found.block}. Run the export again with --private`,
  );
}

/** Reads the state root from the last block, whose hash was verified during the export. */
async function publicRoot(folder: ExportFolder, head: number): Promise<string> {
  let root: unknown;
  for await (const { block } of blockLines(folder, head)) root = block.stateRoot;
  return String(root);
}

/** Parses the accounts in geth's output. An account without an address is skipped, so the root check then fails. */
async function* accountsOf(lines: AsyncIterable<string>): AsyncIterable<DumpedAccount> {
  for await (const line of lines) {
    const found = line.startsWith('{') ? (JSON.parse(line) as Partial<DumpedAccount>) : {};
    if (found.address !== undefined) yield found as DumpedAccount;
  }
}

/** geth console script that prints one private account per line. `geth dump` covers only the public state. */
const dumpScript = (block: number) => `
  var accounts = debug.dumpBlock("${hex(block)}", "private").accounts;
  for (var address in accounts) { accounts[address].address = address; console.log(JSON.stringify(accounts[address])); }`;

/** Yields geth's output lines. Throws with the tail of stderr when geth fails. */
async function* runGeth(geth: string, args: readonly string[], privateConfig: string): AsyncIterable<string> {
  const child = spawn(geth, args, {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { PATH: process.env.PATH, HOME: process.env.HOME, PRIVATE_CONFIG: privateConfig },
  });
  let stderrTail = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderrTail = (stderrTail + text).slice(-2000);
  });
  const exited = new Promise<number | null>((resolve, reject) => child.once('error', reject).once('close', resolve));
  exited.catch(() => undefined);
  try {
    yield* createInterface({ input: child.stdout });
    const code = await exited;
    if (code !== 0) throw new Error(`${geth} exited with code ${code}: ${stderrTail}`);
  } finally {
    child.kill();
  }
}
