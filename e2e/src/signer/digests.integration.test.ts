/** Verifies the signer's signatures over 10,000 random digests with the EVM's ecrecover. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inParallel } from '@quorum-operator/common/base/parallel.ts';
import { startHsm } from '@quorum-operator/signer-sidecar/adapters/hsm/client.ts';
import type { HsmSignature } from '@quorum-operator/signer-sidecar/adapters/hsm/types.ts';
import { makeTestToken, type TestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { Anvil } from '../../fixtures/quorum/anvil.ts';
import type { Genesis } from '../../fixtures/quorum/genesis.ts';

const COUNT = 10_000;
/** Signatures per call. Init code is limited to 48 KiB. */
const AT_ONCE = 256;
const HALF_ORDER = 0x7fffffffffffffffffffffffffffffff5d576e7357a4501ddfe92f46681b20a0n;

type Call = (method: string, params: unknown[]) => Promise<unknown>;
type Item = { digest: Buffer; signature: HsmSignature };

let token: TestToken;
let address: string;
const items: Item[] = [];

beforeAll(async () => {
  token = await makeTestToken();
  const hsm = await startHsm(token.options, pino({ level: 'silent' }));
  try {
    await vi.waitFor(() => expect(hsm.ready()).toBe(true), 30_000);
    const key = hsm.keys()[0]!;
    address = key.address.toLowerCase();
    await inParallel(COUNT, 64, async () => {
      const digest = randomBytes(32);
      items.push({ digest, signature: await hsm.sign(key.id, digest) });
    });
  } finally {
    await hsm.stop();
  }
});
afterAll(() => rmSync(token.directory, { recursive: true, force: true }));

test('all signatures are low-s, with evenly distributed parity', () => {
  expect(items).toHaveLength(COUNT);
  for (const { signature } of items) expect(BigInt(signature.s)).toBeLessThanOrEqual(HALF_ORDER);
  const odd = items.filter(({ signature }) => signature.yParity === 1).length;
  expect(Math.abs(odd - COUNT / 2)).toBeLessThan(300); // Six standard deviations.
});

test("anvil's ecrecover returns the account for every signature", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-digests-'));
  const genesis = { config: { chainId: 83210 }, timestamp: 1, gasLimit: 60_000_000, alloc: {} } as unknown as Genesis;
  const anvil = await Anvil.start(
    genesis,
    folder,
    () => undefined,
    () => undefined,
  );
  try {
    await expectAccepted((method, params) => anvil.call(method, params));
  } finally {
    await anvil.stop();
    rmSync(folder, { recursive: true, force: true });
  }
});

const binary = process.env.GOQUORUM_BIN;
describe.skipIf(binary === undefined)('real GoQuorum (GOQUORUM_BIN)', () => {
  test('ecrecover returns the account for every signature', async () => {
    const network = await LocalNetwork.start(binary!, { validators: 1 });
    try {
      const [node] = network.nodes;
      await network.until('the first block', 60, async () => (await network.blockNumber(node!)) >= 1);
      await expectAccepted((method, params) => network.call(node!, method, params as never));
    } finally {
      await network.remove();
    }
  }, 180_000);
});

async function expectAccepted(call: Call): Promise<void> {
  const wrong: string[] = [];
  for (let at = 0; at < items.length; at += AT_ONCE) {
    const some = items.slice(at, at + AT_ONCE);
    const recovered = await recover(call, some);
    for (const [index, { digest }] of some.entries()) {
      if (recovered[index] !== address) wrong.push(`0x${digest.toString('hex')} gave ${recovered[index]}`);
    }
  }
  expect(wrong).toEqual([]);
  // Control: another digest must recover another account.
  const [{ signature }] = items as [Item];
  expect(await recover(call, [{ digest: randomBytes(32), signature }])).not.toEqual([address]);
}

/** Runs ecrecover (precompile 1) on each item in one contract creation call, which returns the addresses. */
async function recover(call: Call, some: readonly Item[]): Promise<string[]> {
  const data = `0x${Buffer.concat([loop(some.length), ...some.map(input)]).toString('hex')}`;
  const response = (await call('eth_call', [{ data, gas: '0x1c9c380' }, 'latest'])) as string;
  const words = response.slice(2).match(/.{64}/g) ?? [];
  return words.map((word) => `0x${word.slice(24)}`);
}

function input({ digest, signature: { r, s, yParity } }: Item): Buffer {
  const v = Buffer.alloc(32);
  v[31] = 27 + yParity;
  return Buffer.concat([digest, v, Buffer.from(r.slice(2), 'hex'), Buffer.from(s.slice(2), 'hex')]);
}

/** EVM code that copies the data after it to memory and calls precompile 1 on each 128 bytes. */
function loop(count: number): Buffer {
  const three = (value: number) => value.toString(16).padStart(6, '0');
  const two = (value: number) => value.toString(16).padStart(4, '0');
  const length = count * 128;
  const code = (size: number, start: number) =>
    [
      `62${three(length)} 61${two(size)} 6000 39`, // CODECOPY(0, size, length)
      '6000 5b', // i = 0; JUMPDEST
      `6020 81 6005 1b 62${three(length)} 01`, // 32 bytes of output at length + 32 i
      '6080 83 6007 1b', // 128 bytes of input at 128 i
      '6001 5a fa 50', // STATICCALL(1)
      `6001 01 80 61${two(count)} 11 60${start.toString(16).padStart(2, '0')} 57`, // while (count > ++i)
      `62${three(count * 32)} 62${three(length)} f3`, // RETURN(length, 32 count)
    ]
      .join('')
      .replaceAll(' ', '');
  const size = code(0, 0).length / 2;
  return Buffer.from(code(size, 12), 'hex'); // The JUMPDEST is at offset 4 + 3 + 2 + 1 + 2.
}
