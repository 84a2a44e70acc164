/** The procedure "Import an existing account key" of docs/hsm.md, from a geth keystore file to a mined transaction. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { tokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/token.ts';
import {
  bootstrapAndOpenSession,
  makeIssuer,
  provider,
  TestPki,
  testConfig,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { ImportBench, PIN } from '@quorum-operator/signer-sidecar/test/token/import-fixture.ts';
import { SOFTHSM_MODULE } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { Contract, JsonRpcProvider, Wallet } from 'ethers';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';

const binary = process.env.GOQUORUM_BIN;
const PASSWORD = 'keystore password';
const RECEIVER = `0x${'cc'.repeat(20)}`;
const ERC20 = ['function balanceOf(address) view returns (uint256)', 'function transfer(address, uint256)'];

function gethAccount(bench: ImportBench): string {
  const keystore = join(bench.folder, 'keystore');
  const flags = ['--keystore', keystore, '--lightkdf', '--password', bench.file('password', PASSWORD)];
  execFileSync(binary as string, ['--datadir', bench.folder, 'account', 'new', ...flags], { stdio: 'pipe' });
  return join(keystore, readdirSync(keystore)[0]!);
}

/** Runs the script exactly as the manual prints it. Returns the PKCS#8 key. */
function documentedConversion(keystoreFile: string): string {
  const manual = readFileSync(join(repository, 'docs/hsm.md'), 'utf8');
  const script = /```js\n(\/\/ keystore-to-pem\.mjs[^`]*)```/.exec(manual)![1]!;
  const args = ['--input-type=module', '--eval', script, 'keystore-to-pem.mjs', keystoreFile];
  return execFileSync(process.execPath, args, { input: `${PASSWORD}\n`, cwd: repository, stdio: 'pipe' }).toString();
}

async function gateway(bench: ImportBench, http: string): Promise<JsonRpcProvider> {
  const [pki, issuer] = await Promise.all([TestPki.create(), makeIssuer()]);
  onTestFinished(() => pki.remove());
  const { label, serial, keys } = bench.record;
  const archiveFile = bench.file('mounted.tar.gz', bench.secret['token.tar.gz']!);
  const softhsm = { archiveFile, directory: join(bench.folder, 'gateway') };
  const config = testConfig(pki, {
    issuers: issuer.config,
    upstream: { http },
    signer: {
      name: 'alpha-signer',
      accounts: keys.map(({ name, address, id }) => ({ name, address, keyId: id, imported: name === 'owner' })),
      hsm: { modulePath: SOFTHSM_MODULE, tokenLabel: label, tokenSerial: serial, softhsm },
      database: { kind: 'embedded', directory: 'memory://' },
    },
  });
  const signingGateway = await startGateway(config, pino({ level: 'silent' }));
  onTestFinished(() => signingGateway.stop());
  const bearer = await issuer.token('alice', 'signer:admin rpc://eth_* rpc://net_*');
  const session = await bootstrapAndOpenSession(signingGateway.ports.door, pki, bearer, PIN);
  const client = provider(signingGateway.ports.door, pki, bearer, session);
  onTestFinished(() => client.destroy());
  return client;
}

test.skipIf(binary === undefined)(
  'real GoQuorum (GOQUORUM_BIN): an address that deployed a contract with a software key then sends from the HSM',
  async () => {
    const bench = new ImportBench();
    onTestFinished(() => bench.remove());
    const network = await LocalNetwork.start(binary as string, { validators: 1 });
    onTestFinished(() => network.remove());
    const node = network.nodes[0]!;
    await network.until('block 1', 60, async () => (await network.blockNumber(node)) >= 1);
    const url = `http://127.0.0.1:${node.httpPort}`;
    const direct = new JsonRpcProvider(url, undefined, { pollingInterval: 100 });
    onTestFinished(() => direct.destroy());

    const keystoreFile = gethAccount(bench);
    const software = Wallet.fromEncryptedJsonSync(readFileSync(keystoreFile, 'utf8'), PASSWORD).connect(direct);
    const { address } = software;
    const free = { type: 0, gasPrice: 0, gasLimit: 3_000_000 };
    const deployment = await software.sendTransaction({ ...free, nonce: 0, data: tokenCreation(address, 100n) });
    await (await software.sendTransaction({ ...free, nonce: 1, to: RECEIVER })).wait();
    const { contractAddress } = (await deployment.wait())!;

    const generated = { name: 'default', label: 'default' };
    await bench.init([generated]);
    bench.softhsmImport(documentedConversion(keystoreFile), 'owner', '01');
    await bench.init([generated, { name: 'owner', label: 'owner', imported: { address } }]);

    const client = await gateway(bench, url);
    const token = new Contract(contractAddress!, ERC20, await client.getSigner(address));
    const sent = await Promise.all(
      [10n, 20n, 30n].map((amount) => token.getFunction('transfer').send(RECEIVER, amount)),
    );
    const receipts = await Promise.all(sent.map((transaction) => transaction.wait()));
    expect(receipts).toMatchObject(sent.map(() => ({ status: 1, from: address })));
    expect(sent.map(({ nonce }) => nonce).sort()).toEqual([2, 3, 4]);
    expect(await token.getFunction('balanceOf').staticCall(RECEIVER)).toBe(60n);
  },
);
