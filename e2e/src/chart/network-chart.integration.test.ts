import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { validateManifests } from '@quorum-operator/cli/validate/report.ts';
import { NO_PRUNE_MARKS } from '@quorum-operator/common/api/marks.ts';
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { findHelm } from '@quorum-operator/tools/chart/helm.ts';
import { type NetworkValues, renderNetwork, renderNetworkText } from '@quorum-operator/tools/chart/network.ts';
import { computeAddress, id, SigningKey } from 'ethers';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { readmeNetwork, setEntries, type Values } from '../docs/network-values.ts';
import { blocksUnder } from '../docs/page.ts';
import { readManifests } from '../gitops/pipeline.ts';
import { FORMER_MANIFESTS, takeOverValues } from './former-templates.ts';

const BACKUP = {
  recipients: ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'],
  destination: { volume: { claimName: 'backups' } },
};

/** The README's values, with further or other organizations. */
function banks(organizations: object = {}, more: object = {}): Values {
  const values = parse(readmeNetwork().values);
  return { ...values, organizations: { ...values.organizations, ...organizations }, ...more };
}

const idOf = ({ kind, metadata }: Manifest): string =>
  [kind, metadata.namespace, metadata.name].filter(Boolean).join(' ');

async function byId(values: NetworkValues): Promise<Record<string, Manifest>> {
  return Object.fromEntries((await renderNetwork(values)).map((manifest) => [idOf(manifest), manifest]));
}

async function problems(values: NetworkValues, partial = false): Promise<string[]> {
  const { findings } = await validateManifests([{ name: 'rendered', text: await renderNetworkText(values) }], {
    partial,
  });
  return findings.filter(({ severity }) => severity !== 'NotChecked').map(({ reason, field }) => `${reason} ${field}`);
}

/** The API server drops null fields. */
function withoutNulls(manifest: Manifest): Manifest {
  return JSON.parse(JSON.stringify(manifest, (_, value) => value ?? undefined));
}

describe.skipIf(findHelm() === undefined)('the network chart, with helm', () => {
  test("the README's three banks take at most 40 lines, and are valid with and without its tenant", async () => {
    const { values } = readmeNetwork();
    expect(values.trim().split('\n').length).toBeLessThanOrEqual(40);
    expect(await problems(values)).toEqual([]);
    expect(await problems(values.replace('# acme:', 'acme:'))).toEqual([]);
  });

  test('renders every kind, with its references, as the golden manifests', async () => {
    const values = banks({
      alpha: {
        members: { private: {}, public: { tesseraRef: false } },
        tessera: { segment: 'Namespace' },
        backup: { ...BACKUP, chainData: { method: 'ColdCopy' } },
      },
      acme: { host: 'alpha' },
    });
    values.defaults.signer = {};
    delete values.defaults.nodes;
    delete values.organizations.charlie;
    expect(await problems(values)).toEqual([]);
    await expect(await renderNetworkText(values)).toMatchFileSnapshot(join(import.meta.dirname, 'golden/network.yaml'));
  });

  test("an organization's settings win over the shared ones, also where they are false, empty or null", async () => {
    const values = banks({
      bravo: {
        nodes: { storage: { size: '3Gi' }, rollout: { paused: false }, rpc: { clients: [] }, logging: null },
        validators: { validator: { metadata: { labels: { team: '$(organization)' } } } },
        signer: false,
      },
    });
    Object.assign(values.defaults.nodes, { rollout: { paused: true }, logging: { verbosity: 4 } });
    values.defaults.validators.validator = { storage: { size: '2Gi', storageClassName: 'fast' } };
    const all = await byId(values);
    const { metadata, spec } = all['QuorumNode banks-bravo validator']!;
    expect(metadata.labels).toEqual({ team: 'bravo' });
    expect(spec).toEqual({
      consortiumRef: { name: 'banks' },
      organization: 'bravo',
      environment: 'Development',
      role: 'Validator',
      storage: { size: '3Gi', storageClassName: 'fast' },
      rollout: { paused: false },
      rpc: { clients: [] },
    });
    expect(all).not.toHaveProperty(['HsmSigner banks-bravo signer']);
    expect(all['QuorumNode banks-charlie validator']!.spec).toMatchObject({
      storage: { size: '2Gi' },
      rollout: { paused: true },
      logging: { verbosity: 4 },
    });
  });

  test('passes large numbers and strings that look like numbers through unchanged', async () => {
    const [long, short] = [`0x${'12'.repeat(20)}`, `0x${'0'.repeat(39)}1`];
    const alloc = { [long]: { balance: '1000000000000000000000000' }, [short]: { balance: '1' } };
    const consortium = { environment: 'Development', chainId: 4503599627370476, genesis: { create: { alloc } } };
    const values = banks({ bravo: { signer: { statements: { tokens: [long, short] } } } }, { consortium });
    const all = await byId(values);
    expect(all['Consortium banks']!.spec).toMatchObject(consortium);
    expect(all['HsmSigner banks-bravo signer']!.spec.statements.tokens).toEqual([long, short]);
  });

  test("passes a resource's unknown field through, and validate refuses it", async () => {
    expect(await problems(banks({ bravo: { nodes: { storag: {} } } }))).toEqual(['UnknownField spec.storag']);
  });

  test("the chart README's example is valid, with its organization in another cluster", async () => {
    const [example] = blocksUnder('../charts/quorum-network/README.md', 'Values', 'yaml');
    const { publicKey } = new SigningKey(id('test-only key'));
    const text = example!.replace('<address>', computeAddress(publicKey)).replace('<public-key>', publicKey.slice(4));
    const values = banks({}, parse(text));
    expect(await problems(values)).toEqual([]);
    const all = await byId(values);
    expect(all['Consortium banks']!.spec.validators[2]).toEqual({
      organization: 'charlie',
      ...values.organizations.charlie.validators.validator,
    });
    expect(Object.keys(all).filter((one) => one.includes('charlie'))).toEqual([]);
  });

  test.each<[string, object, Record<string, string[]>]>([
    ['its validator, without a member', {}, { validator: ['acme', 'globex'] }],
    ['all its members', { members: { a: {}, b: {} } }, { a: ['acme', 'globex'], b: ['acme', 'globex'] }],
    [
      'no member with Tessera',
      { members: { a: {}, b: { tesseraRef: false } }, tessera: {} },
      { b: ['acme', 'globex'] },
    ],
    ['no member that opts out', { members: { a: { tenants: false }, b: {} } }, { b: ['acme', 'globex'] }],
    [
      'no member with adopted data',
      { members: { a: { adopt: { claimName: 'old' } }, b: {} } },
      { b: ['acme', 'globex'] },
    ],
  ])('a host gives consent on %s', async (_, alpha, expected) => {
    const tenants = { globex: { host: 'alpha' }, acme: { host: 'alpha' }, initech: { host: 'alpha', consent: false } };
    const serving = (await renderNetwork(banks({ alpha, ...tenants }))).filter(({ spec }) => spec?.tenants);
    expect(
      Object.fromEntries(serving.map(({ metadata, spec }) => [metadata.name, spec.tenants.organizations])),
    ).toEqual(expected);
  });

  test("each step of the provider's guide is valid, except for the consent that it withdraws", async () => {
    const values = parse(readFileSync(join(repository, 'examples/tenants/network.yaml'), 'utf8'));
    const steps = ['Add tenants', 'Withdraw consent', 'Give a tenant its own node', 'Change the host'];
    const found = [await problems(values)];
    for (const entries of steps.flatMap((heading) => blocksUnder('tenants.md', heading, 'yaml'))) {
      setEntries(values.organizations, entries);
      found.push(await problems(values));
    }
    const withdrawn = ['HostNotServing spec.host.organization'];
    expect(found).toEqual([[], [], withdrawn, withdrawn, withdrawn, []]);
  });

  test('reordering entries changes nothing, and removing one changes only the Consortium', async () => {
    const { alpha, bravo, charlie } = banks().organizations;
    const all = await byId(banks());
    const reordered = banks({}, { organizations: { charlie, bravo, alpha } });
    expect(await renderNetworkText(reordered)).toBe(await renderNetworkText(banks()));
    const { 'Consortium banks': consortium, ...rest } = await byId(banks({}, { organizations: { bravo, charlie } }));
    expect(consortium!.spec.validators.map(({ organization }: Manifest) => organization)).toEqual(['bravo', 'charlie']);
    expect(rest).toEqual(Object.fromEntries(Object.entries(all).filter(([one]) => !/alpha|Consortium/.test(one))));
  });

  test('Helm, Argo CD and Flux keep the Namespaces whatever the values say, and delete the custom resources', async () => {
    const annotations = { 'helm.sh/resource-policy': 'delete', owner: 'bravo' };
    const all = await renderNetwork(banks({ bravo: { namespaceMetadata: { annotations } } }));
    const kept = { ...NO_PRUNE_MARKS, 'helm.sh/resource-policy': 'keep' };
    const annotated = all.filter(({ metadata }) => metadata.annotations);
    expect(annotated.map((one) => [idOf(one), one.metadata.annotations])).toEqual([
      ['Namespace banks-alpha', kept],
      ['Namespace banks-bravo', { ...kept, owner: 'bravo' }],
      ['Namespace banks-charlie', kept],
    ]);
  });

  test("the parts add up to the whole network, and an organization's part stays in its namespace", async () => {
    const part = (consortium: boolean, organizations: string[]) =>
      banks({ acme: { host: 'bravo' } }, { render: { consortium, organizations } });
    const bravo = await byId(part(false, ['bravo']));
    expect(Object.keys(bravo)).toEqual(['HsmSigner banks-bravo signer', 'QuorumNode banks-bravo validator']);
    expect(await problems(part(false, ['bravo']), true)).toEqual([]);
    const others = [await byId(part(true, [])), await byId(part(false, ['acme', 'alpha', 'charlie']))];
    expect([bravo, ...others].flatMap(Object.entries).sort()).toEqual(
      Object.entries(await byId(banks({ acme: { host: 'bravo' } }))).sort(),
    );
  });

  test.each<[string, Values, RegExp]>([
    ['no name', banks({}, { name: '' }), /name/],
    ['no organization', banks({}, { organizations: {} }), /organizations/],
    ['a mistyped value', banks({}, { default: {} }), /default\b/],
    ['a mistyped setting', banks({ bravo: { member: {} } }), /bravo.*member/],
    ['a mistyped shared setting', banks({}, { defaults: { signers: {} } }), /defaults.*signers/],
    ['a mistyped metadata field', banks({ bravo: { signer: { metadata: { nam: 'x' } } } }), /metadata.*nam/],
    ['an empty entry', banks({ bravo: null }), /bravo/],
    ['a count of nodes', banks({ bravo: { members: 2 } }), /members/],
    ['its own list of validators', banks({}, { consortium: { validators: [] } }), /consortium.validators/],
    [
      'a mistyped variable',
      banks({ bravo: { nodes: { image: '$(organisation)' } } }),
      /banks-bravo\/validator, spec\.image/,
    ],
    ['a mistyped host', banks({ acme: { host: 'alfa' } }), /organizations\.acme\.host/],
    [
      'a host without nodes',
      banks({ acme: { host: 'alpha' }, globex: { host: 'acme' } }),
      /organizations\.acme .*globex/,
    ],
    ['a tenant without a signer', banks({ acme: { host: 'alpha', signer: false } }), /organizations\.acme .*signer/],
    [
      'a member named like a validator',
      banks({ bravo: { members: { validator: {} } } }),
      /organizations\.bravo .*validator/,
    ],
    ['a signer in another cluster', banks({ bravo: { entry: { hosted: false }, signer: {} } }), /organizations\.bravo/],
    ['a mistyped part', banks({}, { render: { organizations: ['brave'] } }), /render\.organizations .*brave/],
  ])('refuses %s', async (_, values, where) => {
    await expect(renderNetworkText(values)).rejects.toThrow(where);
  });

  test("renders the specs of the Production guide's former templates", async () => {
    const [former, all] = [await readManifests(FORMER_MANIFESTS), await byId(await takeOverValues())];
    expect(former).toHaveLength(13);
    for (const manifest of former) {
      expect(all).toHaveProperty([idOf(manifest)]);
      expect(all[idOf(manifest)]!.spec, idOf(manifest)).toEqual(withoutNulls(manifest).spec);
    }
  });
});
