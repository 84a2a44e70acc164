import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { exportCommand } from '@quorum-operator/cli/export/command.ts';
import type { StateAccount } from '@quorum-operator/common/ethereum/trie.ts';
import { LocalNetwork, type LocalNode } from '@quorum-operator/tools/goquorum/local-network.ts';
import {
  encodeRlp,
  encryptKeystoreJsonSync,
  getCreate2Address,
  getCreateAddress,
  keccak256,
  stripZerosLeft,
  toBeHex,
  Wallet,
  zeroPadValue,
} from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { LocalTessera } from './local-tessera.ts';

const binary = process.env.GOQUORUM_BIN;

/** Init code that stores 7 in slot 0 and deploys one byte of code. */
const CHILD = '6007600055600160005360016000f3';
/**
 * Init code that creates two children (CREATE and CREATE2) and stores their addresses. The deployed code stores the
 * block number in the slot given as call data.
 */
const PARENT = [
  `0x6e${CHILD}600052`, // PUSH15, MSTORE
  '600f60116000f0602060002055', // CREATE; store the address in a hashed slot
  '60aa600f60116000f5600155', // CREATE2; store the address in slot 1
  '654360003555006000526006601af3',
].join('');

interface Receipt {
  readonly contractAddress: string;
  readonly blockNumber: string;
}

describe.skipIf(binary === undefined)('real GoQuorum (GOQUORUM_BIN): replay of private state from an export', () => {
  const folder = mkdtempSync(join(tmpdir(), 'goquorum-export-private-'));
  const out = join(folder, 'out');
  const wallet = new Wallet(`0x${'5e'.repeat(32)}`);
  const otherParty = Wallet.createRandom();
  const datadir = join(folder, 'fresh');
  let tessera: LocalTessera;
  let network: LocalNetwork;
  let node: LocalNode;
  let parent: string;

  const write = (...more: string[]) =>
    exportCommand([
      out,
      ...['--url', `http://127.0.0.1:${node.httpPort}`, '--genesis-file', join(node.folder, 'genesis.json')],
      ...['--private', ...more],
    ]);
  const replay = () => exportCommand(['replay', out, '--geth', binary as string, '--datadir', datadir]);
  const accounts = () =>
    readFileSync(join(out, 'private-state.jsonl'), 'utf8')
      .trim()
      .split('\n')
      .slice(1)
      .map((line) => JSON.parse(line) as StateAccount);

  async function send(fields: object): Promise<Receipt> {
    const hash = await network.call<string>(node, 'eth_sendTransaction', [
      { from: wallet.address, gas: '0xf4240', gasPrice: '0x0', privateFor: [], ...fields },
    ]);
    return mined(hash);
  }

  async function mined(hash: string): Promise<Receipt> {
    const receipt = () => network.call<Receipt | null>(node, 'eth_getTransactionReceipt', [hash]);
    await network.until(`${hash} mined`, 60, async () => (await receipt()) !== null);
    return (await receipt())!;
  }

  /** Sends a private transaction as a non-party sees it: a digest without a payload. */
  async function sendAsOtherParty(): Promise<void> {
    const nonce = Number(await network.call<string>(node, 'eth_getTransactionCount', [otherParty.address, 'latest']));
    const fields = [nonce === 0 ? '0x' : toBeHex(nonce), '0x', '0x0f4240', parent, '0x', `0x${'0e'.repeat(64)}`];
    const { r, s, yParity } = otherParty.signingKey.sign(keccak256(encodeRlp(fields)));
    const raw = encodeRlp([...fields, toBeHex(37 + yParity), ...[r, s].map((half) => stripZerosLeft(half))]);
    const hash = await network.call<string>(node, 'eth_sendRawTransaction', [raw]);
    await mined(hash);
  }

  beforeAll(async () => {
    mkdirSync(join(folder, 'keystore'));
    writeFileSync(join(folder, 'password'), 'only-here');
    const { address, privateKey } = wallet;
    writeFileSync(
      join(folder, 'keystore', `UTC--2026-01-01T00-00-00.000000000Z--${address.slice(2)}`),
      encryptKeystoreJsonSync({ address, privateKey }, 'only-here', { scrypt: { N: 2 } }),
    );
    tessera = await LocalTessera.start();
    network = await LocalNetwork.start(binary as string, {
      validators: 1,
      transactionManager: { url: tessera.url, folder: tessera.folder },
      unlocked: { keystore: join(folder, 'keystore'), address, passwordFile: join(folder, 'password') },
    });
    node = network.nodes[0]!;
    await network.until('block 1', 60, async () => (await network.blockNumber(node)) >= 1);
    parent = (await send({ data: PARENT })).contractAddress;
    await sendAsOtherParty();
  }, 180_000);
  afterAll(async () => {
    await network?.remove();
    tessera?.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  test('restores the storage of contracts and their children, also after an incremental export', {
    timeout: 240_000,
  }, async () => {
    const children = [
      getCreateAddress({ from: parent, nonce: 1 }),
      getCreate2Address(parent, toBeHex(0xaa, 32), keccak256(`0x${CHILD}`)),
    ].map((address) => address.toLowerCase());
    for (const slot of [0x50, 0x51].map((number) => toBeHex(number, 32))) {
      const { blockNumber } = await send({ to: parent, data: slot });
      expect(await write()).toBe(0);
      expect(await replay()).toBe(0);
      expect(await exportCommand(['verify', out])).toBe(0);
      const { storage = {} } = accounts().find(({ address }) => address === parent)!;
      expect(storage[slot]).toBe(toBeHex(blockNumber, 32));
      expect(Object.values(storage)).toEqual(expect.arrayContaining(children.map((child) => zeroPadValue(child, 32))));
      const others = accounts().filter(({ address }) => address !== parent);
      expect(others.map(({ address }) => address).sort()).toEqual(children.sort());
      for (const { code, storage } of others)
        expect([code, storage]).toEqual(['0x01', { [toBeHex(0, 32)]: toBeHex(7, 32) }]);
    }
  });

  test('fails with a state root mismatch when a payload was altered', async () => {
    const file = join(out, 'private.jsonl');
    const payload = toBeHex(0x50, 32);
    writeFileSync(file, readFileSync(file, 'utf8').replace(payload, toBeHex(0x52, 32)));
    const again = ['replay', out, '--geth', binary as string, '--datadir', join(folder, 'other')];
    await expect(exportCommand(again)).rejects.toThrow(/root 0x\w{64}.* 0x\w{64}/);
  });
});
