import { hex } from '@quorum-operator/common/base/hex.ts';
import type { RpcHeader } from '@quorum-operator/signer-sidecar/adapters/geth/rpc-types.ts';
import { Upstream } from '@quorum-operator/signer-sidecar/adapters/geth/upstream.ts';
import { readSealing } from '@quorum-operator/signer-sidecar/features/ledger/header.ts';
import { LocalNetwork } from '@quorum-operator/tools/goquorum/local-network.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

const binary = process.env.GOQUORUM_BIN;

describe.skipIf(binary === undefined).each(['QBFT', 'IBFT'] as const)(
  'real GoQuorum (GOQUORUM_BIN): seals of %s blocks',
  (algorithm) => {
    let network: LocalNetwork;
    let chain: Upstream;

    beforeAll(async () => {
      network = await LocalNetwork.start(binary as string, { validators: 4, algorithm });
      chain = new Upstream(`http://127.0.0.1:${network.nodes[0]!.httpPort}`);
      await network.until('block 6', 90, async () => (await network.blockNumber(network.nodes[0]!)) >= 6);
    }, 180_000);

    afterAll(async () => {
      await chain?.close();
      await network?.remove();
    });

    const header = async (number: number) =>
      (await chain.call('eth_getBlockByNumber', [hex(number), false])) as RpcHeader;

    test('give the same proposer and committers as istanbul_getSignersFromBlock', async () => {
      for (let number = 0; number <= 6; number += 1) {
        const sealing = readSealing(await header(number));
        expect(sealing).toMatchObject({ algorithm });
        expect(sealing.fault).toBeUndefined();
        expect([...sealing.validators].sort()).toEqual(
          network.nodes.map(({ key }) => key.address.toLowerCase()).sort(),
        );
        if (number === 0) continue;
        const reported = (await chain.call('istanbul_getSignersFromBlock', [hex(number)])) as {
          Author: string;
          Committers: string[];
        };
        expect(sealing.proposer).toBe(reported.Author.toLowerCase());
        expect([...sealing.committers].sort()).toEqual(reported.Committers.map((one) => one.toLowerCase()).sort());
        expect(sealing.committers.length).toBeGreaterThanOrEqual(3);
      }
    });

    test('rejects the seals after a change to a header field or to extraData', async () => {
      const [one, other] = [await header(3), await header(4)];
      expect(readSealing({ ...one, stateRoot: `0x${'12'.repeat(32)}` }).fault).toBe('hash');
      expect(readSealing({ ...one, timestamp: other.timestamp }).fault).toBe('hash');
      expect(readSealing({ ...one, extraData: other.extraData }).fault).toMatch(/^(hash|seals)$/);
      expect(readSealing({ ...one, extraData: '0x00' }).fault).toBe('extra-data');
      const cut = one.extraData.slice(0, -2) + (one.extraData.endsWith('00') ? '01' : '00');
      const sealing = readSealing({ ...one, extraData: cut });
      expect(sealing.fault ?? sealing.committers.length).not.toBe(4);
    });
  },
);
