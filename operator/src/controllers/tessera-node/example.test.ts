import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { tesseraNodeSpec } from '@quorum-operator/common/api/tessera-node.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';

it('the Production example is a valid TesseraNode', () => {
  const example = parse(readFileSync(join(repository, 'examples', 'tessera-production.yaml'), 'utf8'));
  const spec = tesseraNodeSpec.parse(example.spec);
  expect(spec).toMatchObject({ environment: 'Production', replicas: 2, keys: [{ hsmSealed: {} }] });
});

it("the CloudNativePG example allows login only with its DatabaseRole's certificate", () => {
  const text = readFileSync(join(repository, 'examples', 'tessera-cloudnativepg.yaml'), 'utf8');
  const manifests = parseAllDocuments(text).map((document) => document.toJS());
  const of = (kind: string) => manifests.find((manifest) => manifest.kind === kind);
  const { name, database, user, certificate } = tesseraNodeSpec.parse(of('TesseraNode').spec).database.clusterRef!;
  const [cluster, role] = [of('Cluster'), of('DatabaseRole')];
  expect(cluster.metadata.name).toBe(name);
  expect(role.spec).toMatchObject({ cluster: { name }, name: user, login: true, clientCertificate: { enabled: true } });
  expect(certificate?.secretRef.name).toBe(`${role.metadata.name}-client-cert`);
  expect(cluster.spec.postgresql.pg_hba).toEqual([`hostssl ${database} ${user} all cert`, 'host all all all reject']);
});
