/** Loopback endpoints for the tools under test: a node, a signing gateway and `kubectl quorum proxy`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import {
  bootstrapAndOpenSession,
  makeIssuer,
  TestPki,
  testConfig,
  tokenSigner,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { makeTestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { encryptKeystoreJsonSync, Wallet } from 'ethers';
import { pino } from 'pino';
import { TestNetwork } from '../../fixtures/quorum/test-network.ts';
import type { LocalTessera } from '../goquorum/local-tessera.ts';

const PLUGIN = join(import.meta.dirname, '../../../cli/bin/kubectl-quorum.mjs');
/** The password that `bootstrapAndOpenSession` sets. */
const PASSWORD = 'correct horse battery staple';

export interface NodeUrls {
  readonly http: string;
  readonly ws: string;
}

export interface Gateway {
  readonly url: string;
  readonly account: string;
  readonly caFile: string;
  readonly tokenFile: string;
  readonly passwordFile: string;
}

/** The caller runs them in reverse order. */
export type Cleanups = (() => unknown)[];

/** Uses the operator's genesis and flags, plus an unlocked account so that tools can also bypass the gateway. */
export async function startGoQuorum(binary: string, tessera: LocalTessera, cleanups: Cleanups): Promise<NodeUrls> {
  const { address, privateKey } = Wallet.createRandom();
  const unlocked = { address, keystore: tessera.file('keystore'), passwordFile: tessera.file('password') };
  mkdirSync(unlocked.keystore);
  writeFileSync(unlocked.passwordFile, PASSWORD);
  const key = encryptKeystoreJsonSync({ address, privateKey }, PASSWORD, { scrypt: { N: 2 } });
  writeFileSync(join(unlocked.keystore, 'key.json'), key);
  const network = await LocalNetwork.start(binary, { validators: 1, transactionManager: tessera, unlocked });
  cleanups.push(() => network.remove());
  const node = network.nodes[0]!;
  await network.until('block 1', 120, async () => (await network.blockNumber(node)) >= 1);
  return { http: `http://127.0.0.1:${node.httpPort}`, ws: `ws://127.0.0.1:${node.wsPort}` };
}

/** The stand-in for GoQuorum, which executes transactions on anvil. */
export async function startStandIn({ gethFlags }: LocalTessera, cleanups: Cleanups): Promise<NodeUrls> {
  const network = await TestNetwork.create(1);
  cleanups.push(() => network.destroy());
  const [http, ws] = [await freePort(), await freePort()];
  await network.init(network.nodes[0]!);
  await network.start(network.nodes[0]!, ['--http.port', String(http), '--ws.port', String(ws), ...gethFlags]);
  return { http: `http://127.0.0.1:${http}`, ws: `ws://127.0.0.1:${ws}` };
}

/** A gateway whose account is in SoftHSM, with one enrolled user. */
export async function startTestGateway(
  upstream: NodeUrls,
  tessera: LocalTessera,
  cleanups: Cleanups,
): Promise<Gateway> {
  const [pki, issuer, hsm] = await Promise.all([TestPki.create(), makeIssuer(), makeTestToken()]);
  cleanups.push(
    () => pki.remove(),
    () => rmSync(hsm.directory, { recursive: true, force: true }),
  );
  const config = testConfig(pki, {
    issuers: issuer.config,
    upstream,
    tessera: { name: tessera.name, url: tessera.url, tls: tessera.tls },
    signer: tokenSigner(hsm),
  });
  const gateway = await startGateway(config, pino({ level: 'silent' }));
  cleanups.push(() => gateway.stop());
  const administrator = await issuer.token('alice', 'signer:admin rpc://eth_*');
  await bootstrapAndOpenSession(gateway.ports.door, pki, administrator, readFileSync(hsm.pinFile, 'utf8').trim());
  const [tokenFile, passwordFile] = [pki.file('token'), pki.file('password')];
  const scopes = 'rpc://eth_* rpc://net_* rpc://web3_* rpc://rpc_modules';
  writeFileSync(tokenFile, await issuer.token('alice', scopes, { exp: Math.floor(Date.now() / 1000) + 3_600 }));
  writeFileSync(passwordFile, PASSWORD);
  return {
    url: `https://127.0.0.1:${gateway.ports.door}`,
    account: hsm.record.keys[0]!.address,
    caFile: pki.tls.organizationCaFile,
    tokenFile,
    passwordFile,
  };
}

/** Returns the URL that the plugin prints. */
export async function startProxy(gateway: Gateway, cleanups: Cleanups): Promise<string> {
  const flags = [
    ...['--url', gateway.url, '--ca-file', gateway.caFile, '--port', '0'],
    ...['--token-file', gateway.tokenFile, '--password-file', gateway.passwordFile],
  ];
  const proxy = spawn(process.execPath, [PLUGIN, 'proxy', ...flags], { stdio: ['ignore', 'pipe', 'pipe'] });
  const closed = once(proxy, 'close');
  cleanups.push(() => {
    proxy.kill();
    return closed;
  });
  let errors = '';
  proxy.stderr.on('data', (chunk: Buffer) => (errors += chunk));
  for await (const url of createInterface(proxy.stdout)) return url;
  await closed;
  throw new Error(`kubectl quorum proxy exited: ${errors}`);
}
