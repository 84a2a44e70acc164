/** Sends a fixed set of transactions, so that ledger reports can be checked against known counts. */

import { bytes, encode, integer } from '@quorum-operator/common/ethereum/rlp.ts';
import { type HDNodeWallet, keccak256, SigningKey, Transaction } from 'ethers';
import { CREATE, REVERT } from './ledger-fixture.ts';

const CHAIN_ID = 83210;

/** The interface that a GoQuorum network and its stand-in share. */
export interface Network {
  readonly nodes: readonly { key: { address: string; publicKey: string }; httpPort: number; wsPort: number }[];
  call<T>(node: Network['nodes'][0], method: string, params?: readonly unknown[]): Promise<T>;
  blockNumber(node: Network['nodes'][0]): Promise<number>;
  until(description: string, seconds: number, holds: () => Promise<boolean>): Promise<void>;
  stop(node: Network['nodes'][0], signal: NodeJS.Signals): Promise<unknown>;
  run(node: Network['nodes'][0]): Promise<void>;
  remove(): Promise<void>;
}

export type Senders = Readonly<Record<'alice' | 'bob' | 'carol', HDNodeWallet>>;

/** Signs a private transaction: the hash omits the chain ID, v is 37 or 38, and the data is a payload digest. */
function privateTransaction(key: SigningKey, nonce: number, to: string | null): string {
  const fields = [
    integer(nonce),
    integer(0),
    integer(1_000_000),
    to === null ? new Uint8Array() : bytes(to),
    integer(0),
    bytes(`0x${'42'.repeat(64)}`),
  ];
  const { r, s, yParity } = key.sign(keccak256(encode(fields)));
  return `0x${encode([...fields, integer(37 + yParity), integer(BigInt(r)), integer(BigInt(s))]).toString('hex')}`;
}

/**
 * Sends 5 public transactions from Alice; 2 public and 3 private ones from Bob; and from Carol 2 public contracts, 1
 * failing and 1 private. Resolves when all are mined.
 */
export async function sendKnownLoad(network: Network, { alice, bob, carol }: Senders): Promise<void> {
  const [node] = network.nodes as [Network['nodes'][0]];
  const hashes: string[] = [];
  const raw = async (text: string) =>
    void hashes.push(await network.call<string>(node, 'eth_sendRawTransaction', [text]));
  const nonces = new Map<string, number>();
  const nonce = (wallet: { address: string }) => {
    const next = nonces.get(wallet.address) ?? 0;
    nonces.set(wallet.address, next + 1);
    return next;
  };
  const send = async (wallet: Senders['alice'], to: string | null, data = '0x') => {
    const fields = {
      type: 0,
      chainId: CHAIN_ID,
      nonce: nonce(wallet),
      gasLimit: 1_000_000,
      gasPrice: 0,
      value: 0,
      data,
    };
    await raw(await wallet.signTransaction(Transaction.from({ ...fields, ...(to === null ? {} : { to }) })));
  };
  for (let index = 0; index < 5; index += 1) await send(alice, bob.address);
  for (let index = 0; index < 2; index += 1) await send(bob, carol.address);
  await send(carol, null, CREATE);
  await send(carol, null, CREATE);
  await send(carol, null, REVERT);
  const bobs = new SigningKey(bob.privateKey);
  for (let index = 0; index < 3; index += 1) await raw(privateTransaction(bobs, nonce(bob), carol.address));
  await raw(privateTransaction(new SigningKey(carol.privateKey), nonce(carol), null));
  await network.until('all mined', 90, async () => {
    const receipts = await Promise.all(hashes.map((hash) => network.call(node, 'eth_getTransactionReceipt', [hash])));
    return receipts.every((receipt) => receipt !== null);
  });
}
