/** Validates examples/production, filled in as in the Production scenario, against the CRDs and the chart. */
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { validateManifests } from '@quorum-operator/cli/validate/report.ts';
import { installCrds } from '@quorum-operator/common/test/api-fixture.ts';
import { ApiClient, type Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { apiServer } from '@quorum-operator/common/test/api-server/worker-api-server.ts';
import { findProgram, run } from '@quorum-operator/common/test/programs/process.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { findHelm, render } from '@quorum-operator/tools/chart/helm.ts';
import { ORGANIZATIONS } from '@quorum-operator/tools/demo/network.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { fillInNetwork, fillInOrganization, ISOLATED_PODS } from './production.ts';

const EXAMPLE = join(repository, 'examples', 'production');
const image = `registry.example/image:1@sha256:${'a'.repeat(64)}`;
const namespace = `production-${Date.now().toString(36)}`;

describe.skipIf((await findProgram('envsubst')) === undefined)('examples/production, with envsubst', () => {
  let api: ApiClient;
  let copy: string;

  const fill = async (...args: string[]) => (await run('./fill.sh', args, { cwd: copy })).stdout;
  const manifests = async (...args: string[]): Promise<Manifest[]> => {
    const documents = parseAllDocuments(await fill(...args));
    expect(documents.length, args[0]).toBeGreaterThan(0);
    return documents.map((document) => document.toJS());
  };
  const expectAccepted = async (manifest: Manifest) => {
    const location = manifest.metadata.namespace === undefined ? { name: `${namespace}-new` } : { namespace };
    const placed = { ...manifest, metadata: { ...manifest.metadata, ...location } };
    const reply = await api.create(placed, { query: { dryRun: 'All', fieldValidation: 'Strict' } });
    expect(reply.status, reply.text).toBe(201);
  };

  beforeAll(async () => {
    api = new ApiClient(apiServer().kubeconfig);
    await installCrds(api);
    await api.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    copy = await mkdtemp(join(tmpdir(), 'quorum-production-'));
    await cp(EXAMPLE, copy, { recursive: true });
    const images = { operator: image, sidecar: image, goquorum: image, tessera: image, driver: image, hsm: image };
    await fillInNetwork(copy, images);
    for (const name of ORGANIZATIONS) {
      const file = join(copy, `${name}.env`);
      await cp(join(copy, 'organization.env'), file);
      // Unquoted, YAML would read these serials as numbers.
      const serials = { accounts: '0012', service: '1e3' };
      await fillInOrganization(file, name, { serials, issuer: `https://login.${name}.example` });
    }
  });
  afterAll(async () => {
    api?.close();
    await rm(copy, { recursive: true, force: true });
  });

  test("the resources are valid in Production, and fit the scenario's Kubernetes nodes", async () => {
    const all = [...(await manifests('1-namespaces.yaml')), ...(await manifests('5-member.yaml', 'alpha.env'))];
    for (const name of ORGANIZATIONS) all.push(...(await manifests('4-organization.yaml', `${name}.env`)));
    for (const manifest of all) await expectAccepted(manifest);
    const custom = all.filter(({ apiVersion }) => apiVersion !== 'v1');
    expect(new Set(custom.map(({ spec }) => spec.environment))).toEqual(new Set(['Production']));
    expect(all.filter(({ kind }) => kind === 'QuorumNode' || kind === 'TesseraNode')).toHaveLength(ISOLATED_PODS);
  });

  test('kubectl quorum validate finds nothing wrong with the whole network', async () => {
    const templates = [
      ['1-namespaces.yaml'],
      ['3-consortium.yaml'],
      ...ORGANIZATIONS.map((name) => ['4-organization.yaml', `${name}.env`]),
      ['5-member.yaml', 'alpha.env'],
    ];
    const files = templates.map(async (args) => ({ name: args.join(' '), text: await fill(...args) }));
    const { findings } = await validateManifests(await Promise.all(files));
    expect(findings.filter(({ severity }) => severity !== 'NotChecked')).toEqual([]);
  });

  test("a signer with its own gateways admits the organization's applications", async () => {
    const [signer, node] = await manifests('4-organization.yaml', 'bravo.env');
    expect(node!.spec.rpc.clients).toHaveLength(1);
    expect(signer!.spec).toMatchObject({ placement: 'Deployment', rpc: { clients: node!.spec.rpc.clients } });
  });

  test('the resources are also valid with a database outside the cluster and default resource limits', async () => {
    const settings = [
      '. ./alpha.env',
      "DATABASE_HOST=postgres.example DATABASE_POD_LABELS=null DATABASE_CIDRS='[10.0.16.0/23]'",
      "GETH_RESOURCES='{}' TESSERA_RESOURCES='{}' HSM_EGRESS='[{cidr: 192.0.2.0/28, ports: [2223]}]'",
    ];
    await writeFile(join(copy, 'outside.env'), settings.join('\n'));
    for (const template of ['4-organization.yaml', '5-member.yaml']) {
      for (const manifest of await manifests(template, 'outside.env')) await expectAccepted(manifest);
    }
  });

  test('the Consortium is valid without and with the attestations', async () => {
    const consortium = parse(await fill('3-consortium.yaml'));
    const patch = parse(await fill('6-attestations.yaml', 'attestations.env'));
    expect(consortium.spec.environment).toBe('Production');
    await expectAccepted(consortium);
    await expectAccepted({ ...consortium, spec: { ...consortium.spec, ...patch.spec } });
  });

  test.skipIf(findHelm() === undefined)('the values render the chart, with helm', async () => {
    const values = join(copy, 'values.yaml');
    await writeFile(values, await fill('2-values.yaml'));
    const names = (await render({ args: ['-f', values] })).map(({ metadata }) => metadata.name);
    expect(names).toContain('quorum-collector');
  });

  test('no attestation can be applied as shipped: fill.sh names the empty values and prints nothing', async () => {
    const args = ['6-attestations.yaml', 'attestations.env'];
    const { code, stdout, stderr } = await run('./fill.sh', args, { cwd: EXAMPLE, allowFailure: true });
    expect({ code, stdout }).toEqual({ code: 1, stdout: '' });
    expect(stderr).toMatch(/settings\.env .*attestations\.env .*ATTESTED_BY .*STATEMENT_MFA/);
  });
});
