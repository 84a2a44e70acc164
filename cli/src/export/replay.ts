import { spawn } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { blockLines } from './accounts.ts';
import { ExportFolder, readManifest } from './folder.ts';
import { openPayloadDoor } from './payload-door.ts';
import type { PrivateRoot } from './private.ts';
import { type DumpedAccount, PRIVATE_STATE, PUBLIC_STATE, stateLines } from './state.ts';

interface ReplayOptions {
  /** GoQuorum's program. */
  readonly geth: string;
  /** Where it keeps the chain; what is there already is not run again. */
  readonly datadir: string;
  readonly tell: (words: string) => void;
}

/**
 * Runs the exported blocks in a geth of one's own, with the payloads where these were exported, and writes the states that come of it: every account and
 * contract with its storage, which no method of a door lists.
 * @returns names of the files; the private state is left out where there is none, or none was exported
 * @throws Error when a state is not the one that the exported node had
 */
export async function replay(path: string, { geth, datadir, tell }: ReplayOptions): Promise<string[]> {
  const manifest = await readManifest(path);
  const folder = await ExportFolder.open(path, manifest);
  const block = manifest.head.number;
  if (block === 0) throw new Error(`${path} contains no blocks. Export at least one block before you replay`);
  const secret = await privateRoot(folder, block);
  const door = secret && (await openPayloadDoor(join(path, 'private.jsonl')));
  const run = (...args: string[]) => linesOf(geth, ['--datadir', resolve(datadir), ...args], door?.socket ?? 'ignore');
  try {
    for await (const _ of run('init', join(path, 'genesis.json')));
    tell(`Replaying blocks up to ${block}`);
    const chain = folder.files.filter(({ name }) => name.endsWith('.rlp')).map(({ name }) => join(path, name));
    // As an archive it notes which slot is behind each hash.
    for await (const _ of run('--gcmode', 'archive', 'import', ...chain));
    const dumped = accountsOf(run('dump', '--iterative', String(block)));
    await folder.write(PUBLIC_STATE, stateLines({ block, root: await publicRoot(folder, block) }, dumped));
    if (!secret?.root) return [PUBLIC_STATE];
    const offline = ['--nodiscover', '--maxpeers', '0', '--port', '0', '--ipcdisable'];
    const hidden = accountsOf(run('--gcmode', 'archive', ...offline, '--exec', dumpScript(block), 'console'));
    await folder.write(PRIVATE_STATE, stateLines({ block, root: secret.root }, hidden));
    return [PUBLIC_STATE, PRIVATE_STATE];
  } finally {
    await door?.close();
  }
}

const json = async <T>(path: string, name: string) => JSON.parse(await readFile(join(path, name), 'utf8')) as T;

/** Undefined where payloads were not exported. */
async function privateRoot({ path, files }: ExportFolder, head: number): Promise<PrivateRoot | undefined> {
  if (!files.some(({ name }) => name === 'private-root.json')) return undefined;
  const found = await json<PrivateRoot>(path, 'private-root.json');
  if (found.block === head) return found;
  throw new Error(
    `the export has blocks up to ${head}, but private payloads up to block ${found.block}. Run the export again with --private`,
  );
}

/** As the last block has it, whose hash was compared when it was exported. */
async function publicRoot(folder: ExportFolder, head: number): Promise<string> {
  let root: unknown;
  for await (const { block } of blockLines(folder, head)) root = block.stateRoot;
  return String(root);
}

/** Accounts among the lines that geth prints. One whose address it does not know is missed in the root. */
async function* accountsOf(lines: AsyncIterable<string>): AsyncIterable<DumpedAccount> {
  for await (const line of lines) {
    const found = line.startsWith('{') ? (JSON.parse(line) as Partial<DumpedAccount>) : {};
    if (found.address !== undefined) yield found as DumpedAccount;
  }
}

/** For the console of geth: a line an account. `geth dump` knows the public state alone. */
const dumpScript = (block: number) => `
  var accounts = debug.dumpBlock("0x${block.toString(16)}", "private").accounts;
  for (var address in accounts) { accounts[address].address = address; console.log(JSON.stringify(accounts[address])); }`;

/** What geth prints, until it ends. @throws Error with the end of what it complained of */
async function* linesOf(geth: string, args: readonly string[], privateConfig: string): AsyncIterable<string> {
  const child = spawn(geth, args, {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { PATH: process.env.PATH, HOME: process.env.HOME, PRIVATE_CONFIG: privateConfig },
  });
  let complaint = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    complaint = (complaint + text).slice(-2000);
  });
  const ended = new Promise<number | null>((resolve, reject) => child.once('error', reject).once('close', resolve));
  ended.catch(() => undefined);
  try {
    yield* createInterface({ input: child.stdout });
    const code = await ended;
    if (code !== 0) throw new Error(`${geth} exited with code ${code}: ${complaint}`);
  } finally {
    child.kill();
  }
}
