import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { examples } from '../../test/manifests/examples.ts';
import { parseManifests } from '../manifests/parse.ts';
import { type Report, type ValidateOptions, validateManifests } from './report.ts';
import { renderReport } from './text.ts';

const [demo] = examples('consortium.yaml');
const ADDRESS = `0x${'a1'.repeat(20)}`;

const validate = (text: string, options?: ValidateOptions) => validateManifests([{ name: 'in.yaml', text }], options);
const problems = ({ findings }: Report): string[] =>
  findings.filter(({ severity }) => severity !== 'NotChecked').map((f) => `${f.severity} ${f.reason} ${f.field}`);

/** Finds a manifest by its name. */
type Edit = (named: (name: string) => Manifest, all: Manifest[]) => unknown;

function edited(pattern: string, edit: Edit): string {
  const all = examples(pattern).flatMap((file) => parseManifests(file).map(({ content }): Manifest => content));
  edit((name) => all.find(({ metadata }) => metadata.name === name), all);
  return all.map((manifest) => stringify(manifest, { compat: 'yaml-1.1' })).join('---\n');
}

async function expectProblems(text: string, expected: string[], options?: ValidateOptions): Promise<void> {
  const report = await validate(text, options);
  expect(problems(report)).toEqual(expected);
  for (const { remedy } of report.findings) {
    for (const [page] of remedy.matchAll(/docs\/[\w/-]+\.md/g))
      expect(existsSync(join(repository, page)), page).toBe(true);
  }
}

test.each(['{consortium,backup,backup-s3}', 'one-node', 'one-signer', 'lone-member'])(
  'accepts the whole network of %s',
  async (name) => expect(problems(await validateManifests(examples(`${name}.yaml`)))).toEqual([]),
);

test('accepts every example as a partial input', async () => {
  const files = examples('**/*.yaml').filter(
    ({ name, text }) => !name.startsWith('invalid/') && text.includes('apiVersion: quorum-operator.io/'),
  );
  expect(files.length).toBeGreaterThan(10);
  for (const file of files) expect(problems(await validateManifests([file], { partial: true })), file.name).toEqual([]);
});

test('refuses every file of examples/invalid for its schema', async () => {
  for (const file of examples('invalid/*.yaml')) {
    const found = problems(await validateManifests([file], { partial: true }));
    expect(found.join(), file.name).toMatch(/Error (FieldValue|UnknownField)/);
    expect(found.join(), file.name).not.toContain('RuleNotEvaluated');
  }
});

test('a finding has the file, line, resource, field, reason and remedy', async () => {
  const text = demo!.text.replace('tesseraRef: { name: bravo-tessera }', 'tesseraRef: { name: bravo-tesera }');
  const { findings } = await validate(text);
  expect(findings.filter(({ severity }) => severity === 'Error')).toEqual([
    {
      severity: 'Error',
      file: 'in.yaml',
      line: text.split('\n').findIndex((line) => line.includes('tesera')) + 1,
      resource: 'QuorumNode demo-bravo/bravo-member',
      field: 'spec.tesseraRef.name',
      reason: 'TesseraNotFound',
      message: expect.stringContaining('bravo-tesera'),
      remedy: expect.stringContaining('docs/runbooks/TesseraNotFound.md'),
    },
  ]);
});

describe('between resources', () => {
  const sealed = (name: string, signer: string) => ({ name, hsmSealed: { signerRef: { name: signer } } });
  const limited = { name: 'limited', roles: ['payer'], tokens: [{ address: ADDRESS, maxPerDay: '10' }] };
  const bypass: Edit = (named) => named('alpha-signer').spec.policies.push({ ...limited, roles: ['developer'] });

  test.each<[string, Edit, ...string[]]>([
    [
      'a mistyped signerRef',
      (named) => (named('alpha-member').spec.signerRef.name = 'x'),
      'Error SignerNotFound spec.signerRef.name',
    ],
    [
      'a mistyped consortiumRef',
      (named) => (named('alpha-member').spec.consortiumRef.name = 'x'),
      'Error ConsortiumNotFound spec.consortiumRef.name',
    ],
    [
      'a mistyped organization',
      (named) => (named('alpha-nightly').spec.organization = 'x'),
      'Error OrganizationUnknown spec.organization',
    ],
    [
      'a mistyped validator entry',
      (named) => (named('demo').spec.validators[2].node = 'x'),
      'Error ValidatorsNotReady spec.validators[2].node',
      'Warning ValidatorUndeclared spec.role',
    ],
    [
      'a wrong namespace',
      (named) => (named('alpha-nightly').metadata.namespace = 'x'),
      'Error NamespaceMismatch metadata.namespace',
    ],
    [
      'another environment',
      (named) => delete named('alpha-nightly').spec.environment,
      'Error EnvironmentMismatch spec.environment',
    ],
    [
      'a Namespace without labels',
      (named) => delete named('demo-bravo').metadata.labels,
      'Error NamespaceNotOurs spec.organizations[1]',
    ],
    [
      'a Tessera with the name of a node',
      (named, all) => all.push({ ...named('alpha-tessera'), metadata: named('alpha-member').metadata }),
      'Error NameConflict metadata.name',
    ],
    [
      'a hibernation that halts the validator of another cluster',
      (named) => {
        const { spec } = named('demo');
        const enode = `enode://${'ab'.repeat(64)}@192.0.2.1:30303`;
        spec.hibernate = true;
        spec.organizations.push({ name: 'echo', hosted: false, remote: { cidrs: ['192.0.2.0/24'] } });
        spec.validators.push({ organization: 'echo', address: `0x${'ab'.repeat(20)}`, enode });
      },
      'Error HibernationRefused spec.hibernate',
    ],
    ['discovery', (named) => (named('demo').spec.discovery = 'Enabled'), 'Error DiscoveryUnsupported spec.discovery'],
    [
      'an embedded database at two nodes',
      (named) => delete named('alpha-signer').spec.database,
      'Error SignerMismatch spec.signerRef.name',
    ],
    [
      "another organization's Tessera",
      (named) => (named('alpha-member').spec.tesseraRef.namespace = 'demo-bravo'),
      'Error TesseraMismatch spec.tesseraRef.namespace',
    ],
    [
      'a mistyped signer of a second sealed key',
      (named) => (named('alpha-tessera').spec.keys = [sealed('a', 'alpha-signer'), sealed('b', 'x')]),
      'Error SignerNotFound spec.keys',
    ],
    [
      'an invalid policy',
      (named) => named('alpha-signer').spec.policies.push({ ...limited, timeZone: 'Mars/Olympus' }),
      'Error PoliciesInvalid spec.policies',
    ],
    ['a policy that another one bypasses', bypass, 'Error PolicyBypassPossible spec.policies'],
    [
      'a schedule without a date',
      (named) => (named('alpha-nightly').spec.schedule = '0 0 31 2 *'),
      'Error ScheduleInvalid spec.schedule',
    ],
    [
      'a mistyped nodeRef',
      (named) => (named('alpha-nightly').spec.chainData = { method: 'ColdCopy', nodeRef: { name: 'x' } }),
      'Error ChainCopyNotReady spec.chainData.nodeRef.name',
    ],
    [
      'a cold copy of a validator',
      (named) => (named('alpha-nightly').spec.chainData = { method: 'ColdCopy', nodeRef: { name: 'alpha-validator' } }),
      'Error ChainCopyNotReady spec.chainData.nodeRef.name',
    ],
    [
      'a mistyped backupRef',
      (named) =>
        (named('alpha-signer').spec.database.restore = { backupRef: { name: 'x' }, identitySecretRef: { name: 'y' } }),
      'Error DatabaseLoading spec.database.restore.backupRef.name',
    ],
    [
      'an invalid JWK Set in a ConfigMap',
      (_, all) =>
        all.push({
          apiVersion: 'v1',
          kind: 'ConfigMap',
          metadata: { name: 'users-jwks', namespace: 'demo-delta' },
          data: { 'jwks.json': '{}' },
        }),
      'Error JwksInvalid spec.rpc.issuers[0]',
    ],
    [
      'a memory limit in bytes',
      (named) => (named('alpha-member').spec.resources = { requests: { memory: '512' } }),
      'Warning QuantityImplausible spec.resources.requests.memory',
    ],
    [
      'only the error of a signer that nodes name',
      (named) => (named('alpha-signer').spec.polices = []),
      'Error UnknownField spec.polices',
    ],
  ])('reports %s', (_, edit, ...expected) => expectProblems(edited('{consortium,backup}.yaml', edit), expected));

  test('accepts a token replacement, which only a running signer can have', () => {
    const replace: Edit = (_, all) =>
      (all.find(({ kind }) => kind === 'HsmSigner').spec.token.replacements = [{ from: 'a', to: 'b' }]);
    return expectProblems(edited('cloudhsm/signer.yaml', replace), [], { partial: true });
  });

  test('--warn lowers a reason of the operator, and none of the schema', () => {
    const text = edited('consortium.yaml', bypass).replace('chainId:', 'x: 1\n  chainId:');
    const expected = ['Error UnknownField spec.x', 'Warning PolicyBypassPossible spec.policies'];
    return expectProblems(text, expected, { warn: ['PolicyBypassPossible', 'UnknownField'] });
  });
});

describe('tenants', () => {
  const tenancy = (edit: Edit): string =>
    edited('one-signer.yaml', (named, all) => {
      named('starter').spec.organizations.push({ name: 'acme', tenant: true });
      Object.assign(named('validator').spec, { signerRef: undefined, tenants: { organizations: ['acme'] } });
      named('signer').metadata.namespace = 'starter-acme';
      Object.assign(named('signer').spec, {
        organization: 'acme',
        placement: 'Deployment',
        host: { organization: 'alpha' },
        database: { provision: {} },
      });
      edit(named, all);
    });
  const [atHost, atTenant] = [
    'Error TenantNotServed spec.tenants.organizations',
    'Error HostNotServing spec.host.organization',
  ];

  test.each<[string, Edit, whole: string[], partial: string[]]>([
    ['both sides agree', () => {}, [], []],
    [
      'the host mistypes its tenant',
      (named) => (named('validator').spec.tenants.organizations = ['acne']),
      [atHost, atTenant],
      [atHost],
    ],
    [
      'the tenant mistypes its host',
      (named) => (named('signer').spec.host.organization = 'x'),
      [atHost, atTenant],
      [atTenant],
    ],
    ["the tenant's signer is absent", (_, all) => all.pop(), [atHost], []],
  ])('reports the right side if %s', async (_, edit, whole, partial) => {
    await expectProblems(tenancy(edit), whole);
    await expectProblems(tenancy(edit), partial, { partial: true });
  });
});

describe('an imported genesis in a ConfigMap', () => {
  const genesis = (chainId: number): string =>
    JSON.stringify({
      config: {
        chainId,
        isQuorum: true,
        qbft: { blockperiodseconds: 2 },
        transitions: [{ block: 500, blockperiodseconds: 3 }],
      },
      extraData: `0xf83aa0${'00'.repeat(32)}d594${'a1'.repeat(20)}c080c0`,
      gasLimit: '0x1000000',
      difficulty: '0x1',
      mixHash: '0x63746963616c2062797a616e74696e65206661756c7420746f6c6572616e6365',
      alloc: {},
    });

  test.each<[string, Record<string, string>, number, string[]]>([
    ['accepts a later transition', { 'genesis.json': genesis(4242) }, 600, []],
    [
      'refuses an earlier transition',
      { 'genesis.json': genesis(4242) },
      400,
      ['Error TransitionRefused spec.transitions'],
    ],
    ['refuses another chain ID', { 'genesis.json': genesis(1) }, 600, ['Error ChainIdMismatch spec.chainId']],
    ['needs its key', { other: '' }, 600, ['Error GenesisSourceNotFound spec.genesis.import.configMapRef']],
  ])('%s', (_, data, block, expected) => {
    const text = edited('lone-member.yaml', (named, all) => {
      named('partner').spec.transitions = [
        { block, blockPeriodSeconds: 5, requestTimeoutSeconds: 10, maxRequestTimeoutSeconds: 60 },
      ];
      all.push({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name: 'network-genesis', namespace: 'partner-acme' },
        data,
      });
    });
    return expectProblems(text, expected);
  });
});

test('three banks with four validators pass in Development, and not as Production', async () => {
  const text = edited('consortium.yaml', (named) => {
    named('demo').spec.validators[3].organization = 'charlie';
    named('delta-validator').metadata.namespace = 'demo-charlie';
    named('delta-validator').spec.organization = 'charlie';
  });
  await expectProblems(text, []);
  const { findings } = await validate(text, { asProduction: true });
  expect(findings.filter(({ resource }) => resource === 'Consortium demo')).toMatchObject([
    { severity: 'Error', field: 'spec.validators', message: expect.stringContaining('must be spread') },
  ]);
});

test('lists a missing resource of a partial input, and a claim, as not checked', async () => {
  const { findings } = await validateManifests(examples('backup.yaml'), { partial: true });
  expect(findings.map(({ severity, field }) => `${severity} ${field}`)).toEqual([
    'NotChecked spec.consortiumRef.name',
    'NotChecked spec.destination.volume.claimName',
  ]);
});

describe('the input', () => {
  const starter = examples('one-signer.yaml')[0]!.text;

  test.each([
    ['a mistyped kind', 'kind: HsmSigner', 'kind: HSMSigner', 'Error UnknownKind kind'],
    [
      'a mistyped group',
      'operator.io/v1alpha1\nkind: HsmSigner',
      'operator.com/v1alpha1\nkind: HsmSigner',
      'Error FieldValueNotSupported apiVersion',
    ],
    ['a missing namespace', 'signer, namespace: starter-alpha', 'signer', 'Error NamespaceMissing metadata.namespace'],
    ['a name that YAML reads as false', 'name: signer, n', 'name: no, n', 'Error FieldValueTypeInvalid metadata.name'],
    ['a misplaced field', 'name: signer, n', 'name: signer, policies: [], n', 'Error UnknownField metadata.policies'],
    [
      'a field named like a built-in',
      'role: Validator',
      'role: Validator\n  constructor: 1',
      'Error UnknownField spec.constructor',
    ],
    ['broken YAML', 'kind: HsmSigner', 'kind: [HsmSigner', 'Error YamlInvalid '],
  ])('has one error for %s', (_, from, to, expected) => expectProblems(starter.replace(from, to), [expected]));

  test('gets its missing namespaces from the option', () =>
    expectProblems(starter.replaceAll(', namespace: starter-alpha', ''), [], { namespace: 'starter-alpha' }));

  test('may not have a resource twice, and the second is checked as an update of the first', () => {
    const text = edited('one-signer.yaml', (named, all) =>
      all.push({ ...named('starter'), spec: { ...named('starter').spec, chainId: 7 } }),
    );
    return expectProblems(text, ['Error DuplicateResource metadata.name', 'Error FieldValueForbidden spec.chainId']);
  });

  test.each(['', '---\n# nothing\n', 'apiVersion: v1\nkind: Secret'])('is refused without a resource: %j', (text) =>
    expect(validate(text)).rejects.toThrow('has no resource of quorum-operator.io'),
  );

  test('is printed without its control characters, and without the values of wrong fields', async () => {
    const text = starter.replace('role: Validator', 'role: hunter2\n  "a\\e[2J\\nb": hunter2');
    const output = renderReport(await validate(text));
    expect(output).toContain('spec.a\\u001b[2J\\u000ab');
    expect(output).not.toContain('hunter2');
  });
});
