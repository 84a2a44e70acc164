import { quorumBackupSpec } from '@quorum-operator/common/api/backup.ts';
import { consortiumSpec } from '@quorum-operator/common/api/consortium.ts';
import { hsmSignerSpec } from '@quorum-operator/common/api/hsm-signer.ts';
import { quorumNodeSpec } from '@quorum-operator/common/api/quorum-node.ts';
import { tesseraNodeSpec } from '@quorum-operator/common/api/tessera-node.ts';
import { ORGANIZATIONS } from '@quorum-operator/tools/demo/network.ts';
import { expect, test } from 'vitest';
import { APART, consortium, workloads } from './production.ts';

const SCHEMAS = {
  Consortium: consortiumSpec,
  QuorumNode: quorumNodeSpec,
  TesseraNode: tesseraNodeSpec,
  HsmSigner: hsmSignerSpec,
  QuorumBackup: quorumBackupSpec,
};

const image = `registry.example/image:1@sha256:${'a'.repeat(64)}`;
const given = {
  images: { quorum: image, tessera: image, hsm: image, driver: image },
  serials: new Map(ORGANIZATIONS.map((name) => [name, { accounts: '0a', service: '0b' }])),
  recipient: `age1${'q'.repeat(58)}`,
};

test('the network of the scenario is one that Production admits, and fits its machines', () => {
  const all = [consortium('local'), ...workloads(given)] as { kind: string; spec: { environment: string } }[];
  const judged = all.flatMap(({ kind, spec }) => {
    const schema = SCHEMAS[kind as keyof typeof SCHEMAS];
    return schema === undefined ? [] : [{ kind, environment: spec.environment, error: schema.safeParse(spec).error }];
  });
  expect(judged.filter(({ error }) => error !== undefined)).toEqual([]);
  expect(new Set(judged.map(({ environment }) => environment))).toEqual(new Set(['Production']));
  expect(judged.filter(({ kind }) => kind === 'QuorumNode' || kind === 'TesseraNode')).toHaveLength(APART);
});
