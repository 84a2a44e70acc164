import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { quorumBackupSpec } from '@quorum-operator/common/api/backup.ts';
import { hsmSignerSpec } from '@quorum-operator/common/api/hsm-signer.ts';
import { quorumNodeSpec } from '@quorum-operator/common/api/quorum-node.ts';
import { tesseraNodeSpec } from '@quorum-operator/common/api/tessera-node.ts';
import type { ResourceRequirements } from '@quorum-operator/common/kube/manifests.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { containerResources } from './resources.ts';

const read = (file: string) => readFileSync(join(repository, file), 'utf8');
const page = read('docs/sizing.md');
const cell = (amounts: ResourceRequirements['requests']) => `${amounts?.cpu} / ${amounts?.memory}`;

const ROWS: Record<Parameters<typeof containerResources>[0], string> = {
  geth: 'geth',
  tessera: 'Tessera',
  sidecar: 'Gateway, Tessera sidecar',
  embeddedSigner: 'Gateway with an embedded signer database',
  init: 'Init containers, token Job',
  firstToken: "A signer's first token Job",
  largeGenesis: '`geth init` of a compressed genesis',
  backup: 'Backup Job',
};

test.each(Object.keys(ROWS) as (keyof typeof ROWS)[])('docs/sizing.md has the default resources of %s', (workload) => {
  const production = containerResources(workload, 'Production');
  const { requests, limits } = containerResources(workload, 'Development');
  expect(production.limits).toEqual(production.requests);
  expect(limits?.cpu).toBeUndefined();
  expect(page).toContain(
    `| ${ROWS[workload]} | ${cell(production.requests)} | ${cell(requests)} | ${limits?.memory} |`,
  );
});

test("docs/sizing.md has the operator's resources", () => {
  const { requests, limits } = parse(read('charts/quorum-operator/values.yaml')).resources;
  expect(page).toContain(`requests ${cell(requests)}, with a memory limit of ${limits.memory}.`);
});

test('docs/sizing.md has the default volume sizes and backup count', () => {
  const member = { consortiumRef: { name: 'demo' }, organization: 'alpha', environment: 'Development' };
  const node = quorumNodeSpec.parse({ ...member, role: 'Member' });
  const keys = [{ name: 'first', secretRef: { name: 'key' } }];
  const tessera = tesseraNodeSpec.parse({ ...member, keys, database: { embedded: {} } });
  const signer = hsmSignerSpec.parse({ ...member, database: { provision: {} } });
  expect(page).toContain(`| QuorumNode | ${node.storage.size} |`);
  expect(page).toContain(`| TesseraNode with an embedded database | ${tessera.storage.size} |`);
  expect(page).toContain(`| HsmSigner with a provisioned database | ${signer.database.provision?.storage.size} |`);
  expect(page).toContain(`hold ${quorumBackupSpec.shape.retention.parse(undefined).count} backups`);
});
