import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, openSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import {
  type GethPlan,
  genesisInit,
  gethContainer,
} from '@quorum-operator/operator/controllers/quorum-node/build/geth-containers.ts';
import { gethPaths } from '@quorum-operator/operator/controllers/quorum-node/build/geth-flags.ts';
import { expect, onTestFinished } from 'vitest';
import type { PlainNode } from './plain-node.ts';

/**
 * geth reads the permission contracts from its pending block, which can lag behind a first import. It then exits with
 * this message, and the kubelet restarts it. `runPod` restarts it once, and only after this exit.
 */
const CONTRACTS_NOT_FOUND = 'populateInitPermissions failed: no contract code';

/** Runs the pod's commands in the folder and on the ports of `node`. Returns a function that stops geth. */
export async function runPod(
  node: PlainNode,
  files: { genesis: string; configHash?: string; nodekey?: string; peers?: string[]; lists?: Record<string, string> },
  change: Partial<GethPlan>,
): Promise<(signal?: NodeJS.Signals) => Promise<void>> {
  const at = (path: string) => join(node.folder, path);
  for (const path of [...Object.values(gethPaths), '/tmp']) mkdirSync(at(path), { recursive: true });
  const [name, content] = change.compressedGenesis
    ? ['genesis.json.gz', gzipSync(files.genesis)]
    : ['genesis.json', files.genesis];
  writeFileSync(at(`${gethPaths.genesis}/${name}`), content);
  writeFileSync(at(`${gethPaths.genesis}/configHash`), files.configHash ?? '');
  // The init container mounts the peer lists a second time.
  if (!existsSync(at('/config/hold'))) symlinkSync(at(gethPaths.peers), at('/config/hold'));
  writeFileSync(at(`${gethPaths.nodekey}/nodekey`), files.nodekey ?? node.key.nodekey);
  for (const list of ['static', 'permissioned'])
    writeFileSync(at(`${gethPaths.peers}/${list}-nodes.json`), JSON.stringify(files.peers ?? []));
  for (const [file, text] of Object.entries(files.lists ?? {})) writeFileSync(at(`${gethPaths.peers}/${file}`), text);
  const bin = at(`bin-${await freePort()}`);
  mkdirSync(bin);
  symlinkSync(process.env.GOQUORUM_BIN!, join(bin, 'geth'));
  const ports: Record<string, number> = {
    30303: node.peerPort,
    8545: node.httpPort,
    8546: await freePort(),
    6060: await freePort(),
  };
  const argumentsOf = ({ command, args }: Record<string, unknown>) =>
    [...(command as string[]).slice(1), ...(args as string[])].map(
      (part) => ports[part]?.toString() ?? part.replace(/(?<=^| )\/(data|config|secrets|keystore|tmp)\b/g, at),
    );
  const plan: GethPlan = {
    image: '',
    environment: 'Development',
    chainId: 1337,
    gasLimit: '4700000',
    verbosity: 3,
    ...change,
  };
  const env = { PATH: `${bin}:${process.env.PATH}`, PRIVATE_CONFIG: 'ignore' };
  const variables = Object.fromEntries(genesisInit(plan).env!.map(({ name, value }) => [name, value]));
  const init = spawnSync('/bin/sh', argumentsOf(genesisInit(plan)), {
    env: { ...env, ...variables },
    encoding: 'utf8',
  });
  expect(init.status, init.stderr).toBe(0);
  const start = (): ChildProcess => {
    const log = openSync(at('geth.log'), 'a');
    const child = spawn('/bin/sh', argumentsOf(gethContainer(plan)), { env, stdio: ['ignore', log, log] });
    closeSync(log);
    return child;
  };
  let geth = start();
  const ended = once(geth, 'exit').then(async () => {
    if (geth.killed || !node.log.slice(-1_000).includes(CONTRACTS_NOT_FOUND)) return;
    geth = start();
    await once(geth, 'exit');
  });
  const stop = async (signal?: NodeJS.Signals) => {
    geth.kill(signal);
    await ended;
  };
  onTestFinished(() => stop());
  return stop;
}
