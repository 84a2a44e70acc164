import { cpSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { FIXTURES, install, type Tool } from './install.ts';

/** The constructor argument of private contracts. It is easy to search for in blocks. */
export const PRIVATE_START = 0x5ec2e75ec2e7;

export interface Target {
  readonly url: string;
  /** The public key of another organization's Tessera. */
  readonly privateFor: string;
  /** Directory for the projects. The caller removes it. */
  readonly folder: string;
}

/** Results of a program that deploys `Counter(40)`, calls `add(2)`, and then calls `add(0)`, which reverts. */
export interface Report {
  readonly address: string;
  readonly count: number;
  /** The arguments of each `Added` event. */
  readonly events: number[][];
  readonly [observation: string]: unknown;
}

class Project {
  readonly folder: string;
  /** Nothing is inherited, so that a developer's own RPC URL, keys and settings stay out of the tests. */
  readonly env: NodeJS.ProcessEnv;

  constructor(fixture: string, { url, privateFor, folder }: Target) {
    this.folder = mkdtempSync(join(folder, `${fixture}-`));
    cpSync(join(FIXTURES, fixture), this.folder, { recursive: true });
    this.env = {
      PATH: `${dirname(process.execPath)}:${process.env.PATH}`,
      HOME: this.folder,
      NO_COLOR: '1',
      ETH_RPC_URL: url,
      PRIVATE_FOR: privateFor,
      PRIVATE_START: String(PRIVATE_START),
    };
  }

  static async withModules(tool: Tool, target: Target): Promise<Project> {
    const project = new Project(tool, target);
    symlinkSync(join(await install(tool), 'node_modules'), project.file('node_modules'));
    return project;
  }

  file(name: string): string {
    return join(this.folder, name);
  }

  async run(command: string, ...args: string[]): Promise<string> {
    return (await run(command, args, { cwd: this.folder, env: this.env, timeoutMs: 300_000 })).stdout.trim();
  }

  async report(command: string, ...args: string[]): Promise<Report> {
    const output = await this.run(command, ...args);
    const line = output.split('\n').find((each) => each.startsWith('{'));
    if (line === undefined) throw new Error(`${command} printed no report: ${output}`);
    return JSON.parse(line);
  }
}

const SOURCE = join(FIXTURES, 'Counter.sol');

/** The ABI and bytecode of Counter as JSON, for the tools that do not compile. */
async function compiled(target: Target): Promise<string> {
  const { folder, env } = await Project.withModules('solc', target);
  const input = JSON.stringify({
    language: 'Solidity',
    sources: { Counter: { content: readFileSync(SOURCE, 'utf8') } },
    settings: { evmVersion: 'istanbul', outputSelection: { '*': { '*': ['abi', 'evm.bytecode.object'] } } },
  });
  const { stdout } = await run('./solc.cjs', ['--standard-json'], { cwd: folder, env, input });
  const { abi, evm } = JSON.parse(stdout).contracts.Counter.Counter;
  return JSON.stringify({ abi, bytecode: `0x${evm.bytecode.object}` });
}

async function foundry(target: Target) {
  const [project, solc] = await Promise.all([
    Project.withModules('foundry', target),
    Project.withModules('solc', target),
  ]);
  cpSync(SOURCE, project.file('src/Counter.sol'));
  // Offline, Foundry downloads no compiler and looks up no function signatures.
  Object.assign(project.env, { FOUNDRY_OFFLINE: 'true', FOUNDRY_SOLC: solc.file('solc.cjs') });
  const platform = `${process.platform}-${process.arch === 'x64' ? 'amd64' : process.arch}`;
  const program =
    (name: string) =>
    (...args: string[]) =>
      project.run(project.file(`node_modules/@foundry-rs/${name}-${platform}/bin/${name}`), ...args);
  const [forge, cast] = [program('forge'), program('cast')];
  const [sender] = JSON.parse(await cast('rpc', 'eth_accounts')) as [string];
  project.env.ETH_FROM = sender;
  const read = async (address: string): Promise<Report> => {
    const event = 'Added(uint256,uint256)';
    const logs: { data: string }[] = JSON.parse(
      await cast('logs', '--json', '--from-block', '0', '--address', address, event),
    );
    const decode = async ({ data }: { data: string }) =>
      (await cast('decode-event', '--sig', event, data)).split('\n').map(Number);
    return {
      address,
      count: Number(await cast('call', address, 'count()(uint256)')),
      events: await Promise.all(logs.map(decode)),
      // Not `cast send`: after a failed estimate it looks the error up on the internet, even when offline.
      callRevert: await cast('call', address, 'add(uint256)', '0').catch(String),
      sendRevert: await cast('estimate', address, 'add(uint256)', '0').catch(String),
    };
  };
  return { project, forge, cast, sender, read };
}

export async function forgeCreateAndCast(target: Target, ...more: string[]): Promise<Report> {
  const { forge, cast, read } = await foundry(target);
  const flags = ['--unlocked', '--legacy'];
  const created = await forge(
    'create',
    'Counter',
    ...flags,
    ...more,
    '--broadcast',
    '--json',
    '--constructor-args',
    '40',
  );
  const { deployedTo } = JSON.parse(created);
  await cast('send', deployedTo, 'add(uint256)', '2', ...flags);
  return read(deployedTo);
}

export async function forgeScript(target: Target): Promise<Report> {
  const { project, forge, cast, sender, read } = await foundry(target);
  await forge('script', 'Deploy', '--rpc-url', 'quorum', '--sender', sender, '--unlocked', '--legacy', '--broadcast');
  const record = project.file(`broadcast/Deploy.s.sol/${await cast('chain-id')}/run-latest.json`);
  const { transactions, receipts } = JSON.parse(readFileSync(record, 'utf8'));
  const statuses = receipts.map(({ status }: { status: string }) => status);
  return { ...(await read(transactions.at(-1).contractAddress)), statuses };
}

export async function hardhat(target: Target): Promise<Report> {
  const project = await Project.withModules('hardhat', target);
  cpSync(SOURCE, project.file('contracts/Counter.sol'));
  const SOLJSON = join(await install('solc'), 'node_modules/solc/soljson.js');
  Object.assign(project.env, { SOLJSON, HARDHAT_DISABLE_TELEMETRY: 'true' });
  return project.report('node_modules/.bin/hardhat', 'run', 'counter.js', '--network', 'quorum');
}

export async function web3py(target: Target): Promise<Report> {
  const project = new Project('web3py', target);
  writeFileSync(project.file('Counter.json'), await compiled(target));
  return project.report(join(await install('web3py'), 'venv/bin/python'), 'counter.py');
}

export async function web3j(target: Target): Promise<Report> {
  const project = new Project('web3j', target);
  writeFileSync(project.file('Counter.json'), await compiled(target));
  return project.report('java', '-XX:TieredStopAtLevel=1', '-cp', join(await install('web3j'), 'lib/*'), 'Main.java');
}

export async function web3jsQuorum(target: Target): Promise<Report> {
  const project = await Project.withModules('web3js-quorum', target);
  writeFileSync(project.file('Counter.json'), await compiled(target));
  return project.report(process.execPath, 'counter.mjs');
}

export async function gethAttach(binary: string, target: Target): Promise<Report> {
  const project = new Project('geth', target);
  writeFileSync(project.file('Counter.js'), `var compiled = ${await compiled(target)};`);
  return project.report(binary, 'attach', '--exec', 'loadScript("counter.js")', target.url);
}
