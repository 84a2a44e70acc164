/** Runs the runbooks' commands that restore, delete or move data, as the pages have them. Later tests destroy more. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ConfigMap, Secret } from '@quorum-operator/common/kube/manifests.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField, getItems, getJson, kubectlWithin, mergePatch } from '@quorum-operator/tools/cluster/kubectl.ts';
import { ADMINISTRATOR, enrolUsers } from '@quorum-operator/tools/demo/enrolment.ts';
import { applyManifests, type Images, imageOf } from '@quorum-operator/tools/demo/install.ts';
import { ORGANIZATIONS, organizationCa, waitReady } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { sendTransactions } from '@quorum-operator/tools/demo/transact.ts';
import { ADMIN_SCOPE, type Issuer, USER_SCOPE } from '@quorum-operator/tools/demo/users.ts';
import { computeAddress } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { commandsUnder, commandsWith } from '../src/docs/page.ts';
import { BackupVolume } from '../src/scenario/backup-volume.ts';
import { declareEmergency, RESPONDER } from '../src/scenario/break-glass.ts';
import {
  balanceOf,
  closingCheck,
  EXAMPLE_NETWORK,
  type FirstPayment,
  payFirstReference,
  runsClosingCheck,
  testClosingCheck,
} from '../src/scenario/closing-check.ts';
import { confirmDeletion } from '../src/scenario/confirm-deletion.ts';
import { lightExample } from '../src/scenario/light-example.ts';
import { nodesBehindCopy } from '../src/scenario/lost-cluster.ts';
import { identityOf } from '../src/scenario/lost-organization.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { pay, withLogin } from '../src/scenario/payer.ts';
import { openSharedCluster } from '../src/scenario/shared-cluster.ts';
import { validator } from '../src/scenario/small-network.ts';

const [NAMESPACE, MEMBER, SIGNER] = ['demo-alpha', 'alpha-member', 'alpha-signer'];
const [POSTGRES, DATABASE_CLAIM] = [`${SIGNER}-postgres-0`, `data-${SIGNER}-postgres-0`];
const POLL = { timeout: 180_000, interval: 1_000 };
const AS_RESPONDER = `kubectl() { command kubectl ${RESPONDER.join(' ')} "$@"; }\n`;

const runbook = (name: string, text: string, values: Record<string, string> = {}): string =>
  commandsWith(`runbooks/${name}.md`, text, {
    consortium: 'demo',
    namespace: NAMESPACE,
    signer: SIGNER,
    node: MEMBER,
    ...values,
  });

/** KeyLost's matching commands, for files that are named after their keys. */
const fromRawValues = (commands: RegExp): string[] =>
  runbook('KeyLost', 'nodekey=', { secret: 'alpha-tessera-key', file: 'FILE', 'tls.crt': '', 'tls.key': '' })
    .replaceAll(/([\w.-]+)=FILE/g, '$1=$1')
    .match(commands)!;

describe.skipIf(!runsClosingCheck())('the runbooks (QUORUM_NIGHTLY=1, GOQUORUM_BIN)', { timeout: 600_000 }, () => {
  let cluster: Cluster;
  let images: Images;
  let issuer: Issuer;
  let volume: BackupVolume;
  let first: FirstPayment;

  const follow = (...scripts: string[]) => volume.follow(cluster, scripts.join('\n'));
  const field = (object: string, path: string, namespace = NAMESPACE) =>
    getField(cluster, [object, '-n', namespace], `{${path}}`);
  const ready = () => waitReady(cluster, consoleOutput(), 240);
  const reports = (object: string, reason: string, type = 'Ready') =>
    expect.poll(() => field(object, `.status.conditions[?(@.type=="${type}")].reason`), POLL).toBe(reason);
  const refusesFirstPayment = () =>
    expect.poll(() => pay(cluster, first.payer, first), POLL).toMatchObject({ reason: 'reference_conflict' });

  async function remove(...objects: string[]): Promise<void> {
    for (const object of objects) await confirmDeletion(cluster, object, NAMESPACE);
    await cluster.kubectl(['delete', ...objects, '-n', NAMESPACE, '--wait=false']);
  }

  async function withoutOperator(act: () => Promise<void>): Promise<void> {
    try {
      await follow(runbook('VolumeTerminating', '--replicas=0'));
      await act();
    } finally {
      await follow('kubectl scale deployment quorum-operator -n quorum-system --replicas=2');
    }
  }

  async function loseDatabase(): Promise<void> {
    await remove(`pvc/${DATABASE_CLAIM}`);
    await cluster.kubectl(['delete', 'pod', POSTGRES, '-n', NAMESPACE]);
    await reports(`hsmsigner/${SIGNER}`, 'DatabaseMissing');
  }

  async function administer(command: string): Promise<string> {
    const password = (await enrolUsers(cluster, images, issuer, MEMBER, [])).get(ADMINISTRATOR)!;
    const jwt = () => issuer.token(ADMINISTRATOR, `${USER_SCOPE} ${ADMIN_SCOPE}`);
    return withLogin({ ...first.payer, password, jwt }, (flags) =>
      follow(`kubectl quorum ${command} ${flags.join(' ')}`),
    );
  }

  beforeAll(async () => {
    ({ cluster, images } = await openSharedCluster());
    issuer = (await lightExample(cluster)).get('alpha')!;
    first = { ...(await payFirstReference(cluster, images, issuer, MEMBER))!, account: 'default' };
    volume = await BackupVolume.open(cluster, 'alpha');
    await declareEmergency(cluster, 'a rehearsal of the runbooks');
  });
  afterAll(async () => {
    await volume?.close();
    if (cluster) await removeNetworks(cluster);
  });

  test("VolumeTerminating: the signer's database survives its claim and its pod", async () => {
    const claim = `pvc/${DATABASE_CLAIM}`;
    const before = await field(claim, '.spec.volumeName');
    await remove(claim);
    await reports(`hsmsigner/${SIGNER}`, 'VolumeTerminating', 'VolumesRetained');
    await withoutOperator(async () => {
      await follow(
        ...['Retain', 'claim.json'].map((text) => runbook('VolumeTerminating', text, { claim: DATABASE_CLAIM })),
      );
      await expect.poll(() => field(claim, '.status.phase'), POLL).toBe('Bound');
    });
    await cluster.kubectl(['delete', 'pod', POSTGRES, '-n', NAMESPACE]);
    await refusesFirstPayment();
    expect(await field(claim, '.spec.volumeName')).toBe(before);
    await mergePatch(cluster, ['pv', before], { spec: { persistentVolumeReclaimPolicy: 'Delete' } });
  });

  test("KeyLost: a signer's Secrets return from the file that TokenMade saves", async () => {
    await follow(runbook('TokenMade', 'get secret'));
    await remove(`secret/${SIGNER}-token`, `secret/${SIGNER}-pin`);
    await reports(`hsmsigner/${SIGNER}`, 'KeyLost');
    await follow(runbook('KeyLost', '--dry-run', { name: SIGNER }));
    await ready();
  });

  test('KeyLost: keys, PINs and the token return from raw values', async () => {
    const identity = async () => [
      await identityOf(cluster, 'alpha'),
      await field(`hsmsigner/${SIGNER}`, '.status.database.id'),
    ];
    const before = await identity();
    const secrets = [`${MEMBER}-nodekey`, 'alpha-tessera-key', `${SIGNER}-pin`, `${SIGNER}-token`].map(
      (name) => `secret/${name}`,
    );
    for (const { data } of await getItems<Secret>(cluster, [...secrets, '-n', NAMESPACE]))
      for (const [key, value] of Object.entries(data!)) await writeFile(join(volume.folder, key), value, 'base64');
    await remove(...secrets);
    for (const object of [`hsmsigner/${SIGNER}`, 'tesseranode/alpha-tessera']) await reports(object, 'KeyLost');
    await follow(...fromRawValues(/^kubectl create secret generic.*/gm));
    await ready();
    expect(await identity()).toEqual(before);
  });

  test('PinRefused and docs/hsm.md: a token with a new PIN and an imported key signs for both accounts', async () => {
    await administer('signer pin rotate');
    const pins = ['secret', `${SIGNER}-pin`, '-n', NAMESPACE];
    const soPin = atob((await getJson<Secret>(cluster, pins)).data!['so-pin']!);
    // The flags replace the tools' prompts.
    const reset = runbook('PinRefused', '--init-pin').replace(
      '--init-pin',
      `$& --so-pin='${soPin}' --new-pin=another-pin`,
    );
    await follow('mkdir reset; cd reset', reset);
    await mergePatch(cluster, pins, { stringData: { 'account-pin': 'another-pin' } });
    const publicKey = await follow(
      'openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:secp256k1 -out key.pem',
      'openssl pkey -in key.pem -pubout -outform DER | tail -c 65 | base64',
    );
    await follow(commandsWith('hsm.md', 'softhsm2-util --import').replace('--id 01', '$& --pin another-pin'));
    const address = computeAddress(`0x${Buffer.from(publicKey, 'base64').toString('hex')}`);
    const pod = await field(`pod/${MEMBER}-0`, '.metadata.uid');
    const keys = [{ name: 'default' }, { name: 'owner', imported: { address } }];
    await mergePatch(cluster, ['hsmsigner', SIGNER, '-n', NAMESPACE], { spec: { keys } });
    await follow(commandsWith('hsm.md', '.imported}'));
    await expect.poll(() => field(`pod/${MEMBER}-0`, '.metadata.uid'), POLL).not.toBe(pod);
    await kubectlWithin(cluster, 180, ['wait', `pod/${MEMBER}-0`, '-n', NAMESPACE, '--for=condition=Ready']);
    await ready();
    const there = { ...first, payee: address, amount: 5, reference: 'there' };
    expect(await pay(cluster, first.payer, there)).toMatchObject({ state: 'mined' });
    const onward = { ...there, payee: `0x${'34'.repeat(20)}`, reference: 'onward', account: 'owner' };
    expect(await pay(cluster, first.payer, onward)).toMatchObject({ state: 'mined' });
    expect(await balanceOf(cluster, EXAMPLE_NETWORK, MEMBER, onward)).toBe(5);
  });

  test('PodUnschedulable and KeyLost: a member gets another StorageClass, and then starts afresh on its volume', async () => {
    const member = (storageClassName?: string) =>
      validator(EXAMPLE_NETWORK, 'extra', { role: 'Member', storage: { size: '1Gi', storageClassName } });
    const [node, claim] = ['quorumnode/extra', 'data-extra-0'];
    const deleteNode = `kubectl delete ${node} -n ${NAMESPACE} --cascade=foreground`;
    await applyManifests(cluster, [member('standrad')]);
    await reports(node, 'PodUnschedulable');
    const address = await field(node, '.status.address');
    await writeFile(join(volume.folder, 'extra.json'), JSON.stringify(member()));
    await follow(
      runbook('PodUnschedulable', 'delete pvc', {
        kind: 'quorumnode',
        name: 'extra',
        claims: claim,
        manifest: 'extra.json',
      }),
    );
    await reports(node, 'Serving');
    expect(await field(node, '.status.address')).toBe(address);

    await follow(deleteNode, `kubectl delete secret extra-nodekey -n ${NAMESPACE}`, 'kubectl apply -f extra.json');
    await reports(node, 'KeyLost');
    await follow(deleteNode, runbook('KeyLost', 'used-keys={}', { claim }), 'kubectl apply -f extra.json');
    await reports(node, 'Serving');
    expect(await field(node, '.status.address')).not.toBe(address);
    await follow(deleteNode, `kubectl delete secret/extra-nodekey pvc/${claim} -n ${NAMESPACE}`);
  });

  test('KeyLost and GenesisConflict: the genesis returns from files, and replaces a changed copy', async () => {
    const namespace = 'demo-delta';
    const genesis = () => field('configmap/demo-genesis', '.data.genesis\\.json', namespace);
    const before = await genesis();
    const { metadata, ...copy } = await getJson<ConfigMap>(cluster, ['configmap/demo-genesis', '-n', namespace]);
    for (const [key, text] of Object.entries(copy.data!)) await writeFile(join(volume.folder, key), text);
    await withoutOperator(async () => {
      for (const name of ORGANIZATIONS)
        await cluster.kubectl(['delete', 'configmap/demo-genesis', '-n', `demo-${name}`, ...RESPONDER]);
      await follow(...fromRawValues(/^kubectl create configmap.*\n.*/gm));
      const data = { ...copy.data, 'genesis.json': `${before} ` };
      await applyManifests(
        cluster,
        [{ ...copy, metadata: { name: metadata.name, namespace, labels: metadata.labels }, data }],
        RESPONDER,
      );
    });
    await reports('consortium/demo', 'GenesisConflict');
    await follow(AS_RESPONDER + runbook('GenesisConflict', 'delete configmap', { namespace }));
    await expect.poll(genesis, POLL).toBe(before);
    await ready();
  });

  test('CertificateExpired: a node is Ready under a new CA of its organization and of the operator', async () => {
    const namespace = 'demo-delta';
    await confirmDeletion(cluster, 'secret/organization-ca', namespace);
    await cluster.kubectl(['delete', 'secret', 'organization-ca', '-n', namespace, ...RESPONDER]);
    await reports('consortium/demo', 'KeyLost');
    await follow(runbook('KeyLost', 'openssl req', { namespace, organization: 'delta' }));
    await expect.poll(() => organizationCa(cluster, 'delta'), POLL).toContain((await follow('cat tls.crt')).trim());
    const trusted = () => field('configmap/operator-ca', '.data', namespace);
    const before = await trusted();
    await cluster.kubectl(['delete', 'secret', 'quorum-operator-ca', '-n', 'quorum-system']);
    await expect.poll(trusted, POLL).not.toBe(before);
    // A new pod has no open connection, so the operator must authenticate to it again.
    await cluster.kubectl(['delete', 'pod', 'delta-validator-0', '-n', namespace]);
    await kubectlWithin(cluster, 60, [
      'wait',
      'quorumnode/delta-validator',
      '-n',
      namespace,
      '--for=condition=Ready=false',
    ]);
    await ready();
  });

  test("docs/RESTORE.md: a signer's database is loaded under a running gateway", async () => {
    await volume.create('alpha-nightly', 500, { chainData: { nodeRef: { name: MEMBER }, method: 'ColdCopy' } });
    await ready();
    await loseDatabase();
    await follow(commandsUnder('RESTORE.md', "A signer's database is lost"));
    await expect.poll(() => field(`hsmsigner/${SIGNER}`, '.status.database.state'), POLL).toBe('Serving');
    await mergePatch(cluster, ['hsmsigner', SIGNER, '-n', NAMESPACE], { spec: { database: { restore: null } } });
    await refusesFirstPayment();
  });

  test('SealingHeld: after the loss of every chain volume, the network continues from a cold copy', async () => {
    const highest = async () => Number(await field('consortium/demo', '.status.highestBlock.number'));
    const values = { location: await volume.copyOut('alpha-nightly'), snapshot: '' };
    const [extract, deleteMember, ...rest] = commandsWith('RESTORE.md', '<snapshot>', values).trim().split('\n');
    const copy = Number(/block (\d+)/.exec(await follow(extract!, deleteMember!))![1]);
    await expect.poll(highest, POLL).toBeGreaterThan(copy);
    const lose = (name: string) => [
      'delete',
      `pvc/data-${name}-validator-0`,
      `pod/${name}-validator-0`,
      '-n',
      `demo-${name}`,
      '--wait=false',
    ];
    await Promise.all(ORGANIZATIONS.map((name) => cluster.kubectl(lose(name))));
    await reports('quorumnode/alpha-validator', 'SealingHeld');

    const fill = commandsWith('RESTORE.md', '--to ./copied', { ...values, image: imageOf(images, 'fixture-goquorum') });
    await follow(AS_RESPONDER + fill.slice(fill.indexOf('sed ')).replace('./copied', './restored'));
    await follow(rest.at(-1)!.replace('"old-chain"', '$&, path: "data"'));
    await expect.poll(() => nodesBehindCopy(cluster, [MEMBER]), POLL).toEqual([]);
    await reports('quorumnode/alpha-validator', 'SealingHeld');
    await follow(runbook('SealingHeld', 'confirm-lost-blocks', { height: `${await highest()}` }));
    await ready();
    expect(await balanceOf(cluster, EXAMPLE_NETWORK, 'alpha-validator', first)).toBe(first.amount);
  });

  testClosingCheck(() => closingCheck(cluster, EXAMPLE_NETWORK, first));

  test('DatabaseMissing: a signer starts afresh with the same account', async () => {
    const signer = `hsmsigner/${SIGNER}`;
    const [id, from] = await Promise.all([
      field(signer, '.status.database.id'),
      field(signer, '.status.accounts[0].address'),
    ]);
    await loseDatabase();
    await follow(runbook('DatabaseMissing', 'abandon-database', { id }));
    await expect.poll(() => field(signer, '.status.database.state'), POLL).toBe('Serving');
    expect(await field(signer, '.status.database.id')).not.toBe(id);
    await expect.poll(() => field(signer, '.status.accounts[0].frozenSince'), POLL).toMatch(/^\d{4}-/);
    // Enrolling a new user also creates the first administrator again.
    await enrolUsers(cluster, images, issuer, MEMBER, ['newcomer']);
    await administer('unfreeze default');
    expect(
      await sendTransactions(cluster, images, issuer, [{ user: 'newcomer', node: MEMBER, count: 1 }]),
    ).toMatchObject([{ from }]);
  });

  test('BackupHeld: the first backup without a restored TesseraNode waits for the confirmation', async () => {
    await follow(
      ...['tesseranode/alpha-tessera', 'secret/alpha-tessera-key'].map(
        (object) => `kubectl delete ${object} -n ${NAMESPACE}`,
      ),
    );
    await volume.restore(await volume.copyOut('alpha-nightly'), '--apply', 'Secret/alpha-tessera-key');
    await volume.declare('second');
    await reports('quorumbackup/second', 'BackupHeld');
    await follow(runbook('BackupHeld', 'annotate', { backup: 'second' }));
    await reports('quorumbackup/second', 'BackupCurrent');
  });

  test('docs/deletion.md: the keys outlive the network until its namespaces are deleted', async () => {
    await follow(commandsWith('deletion.md', 'delete consortium'));
    expect(await field(`secret/${SIGNER}-token`, '.metadata.name')).toBe(`${SIGNER}-token`);
    await follow(commandsWith('deletion.md', 'delete namespaces'));
    expect(await getItems(cluster, ['namespaces', '-l', 'quorum-operator.io/consortium'])).toEqual([]);
  });
});
