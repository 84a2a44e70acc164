/** Validates examples/production, filled in as in the Production scenario, against the CRDs and the charts. */
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { validateManifests } from '@quorum-operator/cli/validate/report.ts';
import { installCrds } from '@quorum-operator/common/test/api-fixture.ts';
import { ApiClient, type Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { findHelm, render } from '@quorum-operator/tools/chart/helm.ts';
import { renderNetwork, renderNetworkText } from '@quorum-operator/tools/chart/network.ts';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { factsOf, filledInExample, PRODUCTION_EXAMPLE } from '../chart/former-templates.ts';
import { editValues, type Values } from '../docs/network-values.ts';
import { addAttestations, addTenantValues, ISOLATED_PODS } from './production.ts';

const namespace = `production-${Date.now().toString(36)}`;

describe.skipIf(findHelm() === undefined)('examples/production, with helm', () => {
  let api: ApiClient;
  let copy: string;

  const network = () => readFile(join(copy, 'network.yaml'), 'utf8');
  const edit = (change: (values: Values) => unknown) => editValues(join(copy, 'network.yaml'), change);
  /** Returns the rendered manifests, which both `validate` and the API server must accept. */
  const accepted = async (): Promise<Manifest[]> => {
    const { findings } = await validateManifests([
      { name: 'rendered', text: await renderNetworkText(await network()) },
    ]);
    expect(findings.filter(({ severity }) => severity !== 'NotChecked')).toEqual([]);
    const all = await renderNetwork(await network());
    for (const manifest of all) {
      const location = manifest.metadata.namespace === undefined ? { name: `${namespace}-new` } : { namespace };
      const placed = { ...manifest, metadata: { ...manifest.metadata, ...location } };
      const reply = await api.create(placed, { query: { dryRun: 'All', fieldValidation: 'Strict' } });
      expect(reply.status, reply.text).toBe(201);
    }
    return all;
  };
  const specsOf = (all: readonly Manifest[], wanted: string): Manifest[] =>
    all.filter(({ kind }) => kind === wanted).map(({ spec }) => spec);

  beforeAll(async () => {
    api = new ApiClient(apiServer().kubeconfig);
    await installCrds(api);
    await api.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  });
  afterAll(() => api?.close());
  beforeEach(async () => {
    copy = await filledInExample();
  });
  afterEach(() => rm(copy, { recursive: true, force: true }));

  test("the network is valid in Production, fits the scenario's Kubernetes nodes, and backs up its chain to a bucket", async () => {
    const all = await accepted();
    const custom = all.filter(({ apiVersion }) => apiVersion !== 'v1');
    expect(new Set(custom.map(({ spec }) => spec.environment))).toEqual(new Set(['Production']));
    expect(all.filter(({ kind }) => kind === 'QuorumNode' || kind === 'TesseraNode')).toHaveLength(ISOLATED_PODS);
    const backups = specsOf(all, 'QuorumBackup');
    expect(backups.map(({ destination }) => Object.keys(destination))).toEqual(Array(4).fill(['s3']));
    expect(backups.flatMap(({ chainData }) => chainData ?? [])).toEqual([
      { method: 'ColdCopy', nodeRef: { name: 'alpha-member' } },
    ]);
  });

  test("the network is valid with the attestations, and with the scenario's tenant", async () => {
    await addAttestations(copy, ['tessera.key-backup']);
    await addTenantValues(copy, factsOf('echo'));
    const all = await accepted();
    expect(specsOf(all, 'Consortium')[0]!.attestations).toHaveLength(10);
    expect(specsOf(all, 'QuorumNode').filter(({ tenants }) => tenants)).toMatchObject([
      { organization: 'bravo', role: 'Member', tenants: { organizations: ['echo'] } },
    ]);
  });

  test("the network is valid with a database outside the cluster, default resources and the tenants guide's customer", async () => {
    const { acme } = parse(await readFile(join(PRODUCTION_EXAMPLE, '../tenants/customer.yaml'), 'utf8'));
    await edit(({ defaults, organizations }) => {
      const outside = { host: 'postgres.example', podLabels: undefined, cidrs: ['10.0.16.0/23'] };
      const { signer, tessera } = organizations.alpha;
      for (const { database } of [signer, tessera]) Object.assign(database.postgres, outside);
      for (const spec of [defaults.nodes, tessera]) delete spec.resources;
      organizations.bravo.members = { 'bravo-member': {} };
      organizations.acme = { ...acme, host: 'bravo' };
    });
    expect(specsOf(await accepted(), 'HsmSigner')).toHaveLength(5);
  });

  test("the operator's values have no placeholder left, and render its chart", async () => {
    const values = join(copy, 'operator.yaml');
    expect(await readFile(values, 'utf8')).not.toContain('$(');
    const names = (await render({ args: ['-f', values] })).map(({ metadata }) => metadata.name);
    expect(names).toContain('quorum-collector');
  });

  test('no attestation can be applied as shipped', async () => {
    const shipped = ['-f', join(PRODUCTION_EXAMPLE, 'attestations.yaml')];
    await expect(renderNetworkText(await network(), shipped)).rejects.toThrow(/spec\.attestations\[0\].*\$\(fill-in\)/);
  });
});
