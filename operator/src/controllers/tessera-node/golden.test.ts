import { generateKeyPairSync } from 'node:crypto';
import { tesseraKeysConfigSchema } from '@quorum-operator/common/contracts/tessera-keys-config.ts';
import { tesseraSidecarConfigSchema } from '@quorum-operator/common/contracts/tessera-sidecar-config.ts';
import { goldenDiff } from '@quorum-operator/common/test/golden-diff.ts';
import { describe, expect, it } from 'vitest';
import { demoConsortium, externalService } from '../../../test/quorum-node/testing.ts';
import {
  inSegment,
  keyReading,
  observe,
  PUBLIC_KEY,
  postgresReading,
  segmented,
  tesseraNode,
} from '../../../test/tessera-node/testing.ts';
import { goldenText } from '../../../test/workload/golden.ts';
import { tesseraNetworkPolicy } from '../../domain/network/tessera-policy.ts';
import { podsIn } from '../../domain/workload/networking/network-policy.ts';
import { configSecret, keysConfig, tesseraFiles, tesseraSidecarConfig } from './build/config.ts';
import { disruptionBudget } from './build/disruption-budget.ts';
import { THIRD_PARTY_SOCKET } from './build/paths.ts';
import { tesseraService } from './build/service.ts';
import { tesseraStatefulSet } from './build/stateful-set.ts';
import { MEMBERS_PASSWORD, tesseraConfig } from './build/tessera-config.ts';
import { tesseraConfigSchema } from './config-schema.ts';
import { decide } from './decide.ts';
import { externalServiceOf } from './external-service.ts';
import type { TesseraObservation } from './observation.ts';
import { accessOf, parentOf, planOf, podPlanOf } from './plan.ts';

const DIGEST = `sha256:${'a'.repeat(64)}`;
const second = { name: 'next', secretRef: { name: 'alpha-tessera-key-2' } };
const first = { name: 'default', secretRef: { name: 'alpha-tessera-key' } };
const driver = { image: `registry.example/postgresql-jdbc:42@${DIGEST}` };
const sealed = { name: 'default', hsmSealed: { signerRef: { name: 'alpha-signer' } } };
const SECOND_KEY = 'ku7HVU0wA+SX9bKdJcXpLhcNpRGdJxsXUEu2OX5hW10=';
const THIRD_KEY = 'AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=';
// Fixed, because it appears in the golden files.
const KEY = [
  '-----BEGIN PRIVATE KEY-----',
  'MC4CAQAwBQYDK2VwBCIEIAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8g',
  '-----END PRIVATE KEY-----',
].join('\n');
const certificate = { kind: 'certificate', issued: true, credentials: { certificate: 'CERT', key: KEY } } as const;
const vaults = [
  {
    name: 'hashicorp',
    vault: {
      publicKey: PUBLIC_KEY,
      hashicorp: {
        url: 'https://vault.vault.svc:8200',
        secretEngine: 'kv',
        secretName: 'alpha/tessera',
        credentialsSecretRef: { name: 'vault-login' },
        trustStoreRef: { name: 'vault-trust', key: 'trust.p12' },
      },
    },
  },
  {
    name: 'azure',
    vault: {
      publicKey: SECOND_KEY,
      azure: {
        url: 'https://alpha.vault.azure.net',
        privateKeyId: 'tmkey',
        publicKeyId: 'tmpub',
        credentialsSecretRef: { name: 'azure-login' },
      },
    },
  },
  {
    name: 'aws',
    vault: {
      publicKey: THIRD_KEY,
      aws: {
        endpoint: 'https://secretsmanager.eu-central-1.amazonaws.com',
        region: 'eu-central-1',
        privateKeyId: 'tm-key',
        publicKeyId: 'tm-pub',
        credentialsSecretRef: { name: 'aws-login' },
      },
    },
  },
];

const production = demoConsortium({ environment: 'Production' });
const withEcho = demoConsortium({
  organizations: [
    ...['alpha', 'bravo', 'charlie', 'delta'].map((name) => ({ name })),
    {
      name: 'echo',
      hosted: false,
      remote: {
        cidrs: ['198.51.100.0/24'],
        tesseraUrls: ['https://203.0.113.4:9000/', 'https://tm.echo.example:9443'],
      },
    },
  ],
});

/** One fixture per feature. The first has a complete golden file; the others have a diff against it. */
const fixtures: Record<string, TesseraObservation> = {
  embedded: observe(),
  'two-keys-and-remote-members': observe({
    tessera: tesseraNode({ keys: [first, second] }),
    keys: [
      keyReading,
      { ...keyReading, name: 'next', lineage: 'next', secretName: 'alpha-tessera-key-2', publicKey: SECOND_KEY },
    ],
    consortium: demoConsortium({
      organizations: [
        ...['alpha', 'bravo', 'charlie', 'delta'].map((name) => ({ name, jurisdictions: ['eu-central'] })),
        {
          name: 'echo',
          hosted: false,
          remote: { cidrs: ['198.51.100.0/24'], tesseraUrls: ['https://tm.echo.example:9443'] },
        },
      ],
    }),
  }),
  'production-sealed-rotated-two-replicas': observe({
    consortium: production,
    tessera: tesseraNode({
      environment: 'Production',
      image: `registry.example/tessera:24.4@${DIGEST}`,
      keys: [sealed],
      keyRotation: { scheduleDays: 365 },
      replicas: 2,
      database: { postgres: { host: 'db.data.svc', name: 'tessera', user: 'tessera', certificate: {} }, driver },
    }),
    keys: [
      { ...keyReading, source: 'hsmSealed', secretName: 'alpha-tessera-default-sealed' },
      {
        ...keyReading,
        name: 'default-g2',
        generation: 2,
        source: 'hsmSealed',
        secretName: 'alpha-tessera-default-sealed-g2',
        publicKey: SECOND_KEY,
      },
    ],
    signers: { 'alpha-signer': { kind: 'ok', sealingKey: 'PEM' } },
    database: postgresReading({ authentication: certificate }),
  }),
  'namespace-of-its-own': observe({
    consortium: segmented,
    tessera: inSegment({ keys: [sealed] }),
    keys: [{ ...keyReading, source: 'hsmSealed', secretName: 'alpha-tessera-default-sealed' }],
    signers: { 'alpha-signer': { kind: 'ok', sealingKey: 'PEM' } },
    tesseras: ['demo-alpha-tessera/alpha-tessera'],
    directory: {
      ...observe().directory!,
      organizations: observe().directory!.organizations.map((organization) => ({
        ...organization,
        tesseras: organization.tesseras.map((tessera) =>
          organization.name === 'alpha'
            ? {
                ...tessera,
                namespace: 'demo-alpha-tessera',
                url: 'https://alpha-tessera.demo-alpha-tessera.svc.cluster.local:9000/',
              }
            : tessera,
        ),
      })),
    },
  }),
  'exposed-by-name': observe({
    tessera: tesseraNode({ exposure: { type: 'LoadBalancer' } }),
    consortium: withEcho,
    externalService: externalService('LoadBalancer', { ingress: [{ hostname: 'lb.alpha.example' }] }),
    aliases: [{ ip: '10.96.0.7', hostnames: ['tm.bravo.example'] }],
  }),
  'vaults-and-cloudnativepg': observe({
    tessera: tesseraNode({ keys: vaults, database: { clusterRef: { name: 'payloads' }, driver } }),
    keys: vaults.map(({ name, vault }) => ({
      kind: 'ok',
      name,
      lineage: name,
      generation: 1,
      source: 'vault',
      publicKey: vault.publicKey,
    })),
    database: postgresReading({
      cloudNativePg: true,
      host: 'payloads-rw.demo-alpha.svc',
      name: 'app',
      user: 'app',
      secretName: 'payloads-app',
      authentication: { kind: 'password', key: 'password', version: '77' },
    }),
  }),
};

function built(observation: TesseraObservation) {
  const parent = parentOf(observation);
  const start = planOf(observation);
  const config = configSecret(parent, start);
  const files = { name: config.metadata.name, files: tesseraFiles(config) };
  return {
    service: tesseraService(parent),
    externalService: externalServiceOf(observation),
    policy: tesseraNetworkPolicy(parent, accessOf(observation)),
    budget: disruptionBudget(parent, observation.tessera.spec.replicas),
    config,
    statefulSet: tesseraStatefulSet(parent, podPlanOf(observation, start, files, 'f'.repeat(64))),
  };
}

const manifests = (observation: TesseraObservation) =>
  Object.values(built(observation)).filter((object) => object !== undefined);

const configOf = (observation: TesseraObservation) => tesseraConfig(parentOf(observation), planOf(observation));
const podOf = (observation: TesseraObservation) => built(observation).statefulSet.spec.template.spec;
const fixture = (name: string) => fixtures[name]!;

it.each([/^key-(?!files)/, /^key-files$/, /^database-password$/])('some fixture has a volume named %s', (name) => {
  const volumes = Object.values(fixtures).flatMap((observation) => podOf(observation).volumes);
  expect(volumes).toContainEqual(expect.objectContaining({ name: expect.stringMatching(name) }));
});

describe.each(Object.entries(fixtures))('fixture %s', (name, observation) => {
  it('has no findings', () => expect(decide(observation)).toEqual([]));

  it('has manifests that match the golden file', async () => {
    const [base, text] = [goldenText(manifests(fixtures.embedded!)), goldenText(manifests(observation))];
    const file = `../../../test/golden/tessera-node/${name}`;
    if (name === 'embedded') await expect(text).toMatchFileSnapshot(`${file}.yaml`);
    else await expect(goldenDiff(base, text)).toMatchFileSnapshot(`${file}.diff`);
  });

  it('has a Tessera configuration with only documented fields', () => {
    expect(tesseraConfigSchema.parse(configOf(observation))).toEqual(configOf(observation));
  });

  it('has valid configurations for the Tessera sidecar and the keys container', () => {
    const [parent, plan] = [parentOf(observation), planOf(observation)];
    expect(tesseraSidecarConfigSchema.parse(tesseraSidecarConfig(parent, plan))).toEqual(
      tesseraSidecarConfig(parent, plan),
    );
    expect(tesseraKeysConfigSchema.parse(keysConfig(parent, plan))).toMatchObject(keysConfig(parent, plan));
  });

  it('mounts key Secrets only in the keys container, and keeps decrypted keys in memory', () => {
    const { initContainers, containers, volumes } = podOf(observation);
    const all = [...initContainers!, ...containers];
    for (const { name: container, volumeMounts } of all.filter(({ name: one }) => one !== 'keys')) {
      const mounts = volumeMounts!.map((mount) => mount.name);
      expect(
        mounts.filter((mount) => /^key-(?!files)|database-password/.test(mount)),
        container,
      ).toEqual([]);
      if (container !== 'tessera') expect(mounts).not.toContain('key-files');
    }
    const memory = volumes!.find((volume) => volume.name === 'key-files');
    expect(memory!.emptyDir!.medium).toBe('Memory');
  });

  it('has no credential in its pod template or configuration', () => {
    const { jdbc } = configOf(observation);
    expect(jdbc.password).toBe('');
    expect(jdbc.url).not.toMatch(/password|user=/i);
    const [tessera] = podOf(observation).containers;
    for (const { name: variable, value } of tessera!.env!) {
      if (/^TESSERA_(SERVER|CLIENT)_TRUSTSTORE_PWD$/.test(variable)) {
        // Not a secret: this constant only protects a truststore of certificates.
        expect(value).toBe(MEMBERS_PASSWORD);
        continue;
      }
      // TESSERA_CONFIG_SECRET holds the path of an in-memory file.
      expect(['JAVA_OPTS', 'AWS_REGION', 'TESSERA_CONFIG_SECRET'], variable).toContain(variable);
      expect(value).toBeTruthy();
    }
  });
});

describe('the Tessera configuration schema', () => {
  it.each<[string, (config: ReturnType<typeof configOf>) => object]>([
    ['a misspelt field', (config) => ({ ...config, disablePeerDiscover: true })],
    ['a field in the wrong section', (config) => ({ ...config, keys: { ...config.keys, clientAuth: true } })],
    [
      'a misspelt TLS setting',
      (config) => ({
        ...config,
        serverConfigs: config.serverConfigs.map((server) => ({
          ...server,
          ...(server.sslConfig ? { sslConfig: { ...server.sslConfig, clientTrustmode: 'CA' } } : {}),
        })),
      }),
    ],
    ['a deprecated vault field', (config) => ({ ...config, keys: { ...config.keys, hashicorpKeyVaultConfig: {} } })],
    ['an unknown feature', (config) => ({ ...config, features: { enableRemoteKeyValidations: true } })],
  ])('rejects %s', (_, change) => {
    expect(tesseraConfigSchema.safeParse(change(configOf(observe()))).success).toBe(false);
  });
});

it('a stored remote Tessera URL that is invalid does not affect the other peers', () => {
  const stored = structuredClone(withEcho);
  stored.spec.organizations.at(-1)!.remote!.tesseraUrls.unshift('https://<host>:9000/');
  expect(accessOf(observe({ consortium: stored }))).toEqual(accessOf(observe({ consortium: withEcho })));
});

describe('the Tessera configuration', () => {
  it('requires client certificates on P2P, and serves Q2T and ThirdParty only to the sidecar', () => {
    const [p2p, q2t, thirdParty] = configOf(observe()).serverConfigs;
    expect(p2p).toMatchObject({ app: 'P2P', sslConfig: { tls: 'STRICT', serverTrustMode: 'CA' } });
    expect(q2t).toEqual({ app: 'Q2T', communicationType: 'REST', serverAddress: 'unix:/run/third-party/q2t.sock' });
    const serverAddress = `unix:${THIRD_PARTY_SOCKET}`;
    expect(thirdParty).toEqual({ app: 'ThirdParty', communicationType: 'REST', serverAddress });
    expect(THIRD_PARTY_SOCKET.length).toBeLessThan(108);
  });

  it("trusts the members' CAs for P2P, and only the nodes' CA for Q2T", () => {
    const [p2p] = configOf(observe()).serverConfigs;
    const members = '/config/members.jks';
    expect(p2p!.sslConfig).toMatchObject({ serverTrustStore: members, clientTrustStore: members });
    const sidecar = Buffer.from(built(observe()).config.data!['companion.json']!, 'base64').toString();
    expect(JSON.parse(sidecar).q2tRelay.nodesCa).toBe('NODES');
    expect(Buffer.from(built(observe()).config.data!['nodes-ca.crt']!, 'base64').toString()).toBe('NODES');
  });

  it('lists the other Tesseras as peers, but not itself', () => {
    const url = 'https://bravo-tessera.demo-bravo.svc.cluster.local:9000/';
    expect(planOf(observe()).peers).toEqual([{ name: 'bravo/bravo-tessera', url }]);
  });

  it("gets a new Secret name when a peer's URL changes or a peer is added", () => {
    const { directory } = observe();
    const secretWith = (change: (url: string) => string[]) => {
      const organizations = directory!.organizations.map((organization) => ({
        ...organization,
        tesseras: organization.tesseras.flatMap((tessera) =>
          organization.name === 'bravo' ? change(tessera.url).map((url) => ({ ...tessera, url })) : tessera,
        ),
      }));
      const observation = observe({ directory: { ...directory!, organizations } });
      return configSecret(parentOf(observation), planOf(observation));
    };
    const moved = 'https://tm.bravo.example:9443/';
    const secrets = [secretWith((url) => [url]), secretWith(() => [moved]), secretWith((url) => [url, moved])];
    expect(secrets[0]).toEqual(configSecret(parentOf(observe()), planOf(observe())));
    expect(new Set(secrets.map(({ metadata }) => metadata.name)).size).toBe(3);
    expect(new Set(secrets.map(({ data }) => data!['config.json']!)).size).toBe(3);
  });

  it('lists the newest key first, followed by the older keys', () => {
    const { keyData } = configOf(fixture('production-sealed-rotated-two-replicas')).keys;
    expect(keyData).toEqual(
      ['default-g2', 'default'].map((name) => ({
        privateKeyPath: `/run/tessera-keys/${name}.key`,
        publicKeyPath: `/run/tessera-keys/${name}.pub`,
      })),
    );
  });

  it('logs in to Postgres by certificate, with the key in PKCS#8 DER for the JDBC driver', () => {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const key = privateKey.export({ format: 'pem', type: 'pkcs8' }).toString();
    const credentials = { certificate: 'CERT', key };
    const observation = observe({
      database: postgresReading({ authentication: { kind: 'certificate', issued: true, credentials } }),
    });
    const secret = configSecret(parentOf(observation), planOf(observation));
    expect(configOf(observation).jdbc.url).toContain('sslmode=verify-full');
    expect(Buffer.from(secret.data!['database.pk8']!, 'base64')).toEqual(
      privateKey.export({ format: 'der', type: 'pkcs8' }),
    );
  });

  it('reads the configuration from the memory volume only when it contains a database password', () => {
    const { containers } = podOf(fixture('vaults-and-cloudnativepg'));
    expect(containers[0]!.args).toEqual(['-configfile', '/run/tessera-keys/config.json']);
    expect(containers[0]!.env).toContainEqual({
      name: 'TESSERA_CONFIG_SECRET',
      value: '/run/tessera-keys/master-secret',
    });
    const bare = podOf(fixture('production-sealed-rotated-two-replicas'));
    expect(bare.containers[0]!.args).toEqual(['-configfile', '/config/config.json']);
    expect(JSON.stringify(bare)).not.toContain('TESSERA_CONFIG_SECRET');
  });
});

describe("Tessera's logging configuration", () => {
  const settings = (name: string) => {
    const { config, statefulSet } = built(fixture(name));
    const { containers, volumes } = statefulSet.spec.template.spec;
    const [, file] = /-Dlogback\.configurationFile=\/config\/(\S+)/.exec(containers[0]!.env![0]!.value!) ?? [];
    const { items } = volumes!.find((volume) => volume.name === 'config')!.secret!;
    if (file === undefined || !items!.some(({ path }) => path === file)) return undefined;
    return Buffer.from(config.data![file]!, 'base64').toString();
  };

  it('raises the Azure client to WARN with an Azure key, because INFO would log the key', () => {
    expect(settings('vaults-and-cloudnativepg')).toContain('<logger name="com.azure" level="WARN"/>');
  });

  it("keeps Tessera's defaults without an Azure key", () => {
    expect(settings('embedded')).toBeUndefined();
  });
});

describe('a TesseraNode outside Development', () => {
  const { policy, budget, statefulSet } = built(fixture('production-sealed-rotated-two-replicas'));

  it('shares no Kubernetes node with GoQuorum, Tessera or Postgres pods', () => {
    const { affinity } = statefulSet.spec.template.spec;
    const [term] = affinity!.podAntiAffinity!.requiredDuringSchedulingIgnoredDuringExecution!;
    expect(term!.labelSelector!.matchExpressions![0]!.values).toEqual(['node', 'tessera', 'postgres']);
  });

  it('runs two replicas without a volume, of which one may be evicted', () => {
    expect(statefulSet.spec.replicas).toBe(2);
    expect(statefulSet.spec.volumeClaimTemplates).toBeUndefined();
    expect(budget.spec.maxUnavailable).toBe(1);
  });

  it('has egress only to peers, its database and the gateways that unseal its keys', () => {
    const out = policy.spec.egress!.map(({ ports }) => ports![0]!.port);
    expect(out).toEqual([9000, 5432, 9443]);
    const anywhere = JSON.stringify(policy.spec);
    expect(anywhere).not.toContain('0.0.0.0/0');
  });

  it('reaches an external database and vault only at their declared CIDRs', () => {
    const postgres = { host: 'db.example', name: 't', user: 't', certificate: {}, cidrs: ['192.0.2.0/28'] };
    const vault = { ...vaults[1]!.vault, cidrs: ['198.51.100.7/32', '203.0.113.0/24'] };
    const tessera = tesseraNode({ database: { postgres }, keys: [{ name: 'azure', vault }] });
    const access = accessOf(observe({ tessera, database: postgresReading({ host: 'db.example' }) }));
    const at = (...cidrs: string[]) => cidrs.map((cidr) => ({ ipBlock: { cidr } }));
    expect(access.database?.peers).toEqual(at('192.0.2.0/28'));
    expect(access.vaults).toEqual([{ port: 443, peers: at('198.51.100.7/32', '203.0.113.0/24') }]);
  });

  it("reaches only the pods with the declared labels in its database's namespace", () => {
    const postgres = { host: 'db.data.svc', name: 't', user: 't', certificate: {}, podLabels: { app: 'postgres' } };
    const access = accessOf(observe({ tessera: tesseraNode({ database: { postgres } }), database: postgresReading() }));
    expect(access.database?.peers).toEqual([podsIn('data', postgres.podLabels)]);
  });
});
