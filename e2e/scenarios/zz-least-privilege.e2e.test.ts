import { ORGANIZATION_CLUSTER_ROLE } from '@quorum-operator/common/base/names.ts';
import { type AuditEntry, readAuditLog } from '@quorum-operator/common/test/api-server/audit.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { render } from '@quorum-operator/tools/chart/helm.ts';
import { OPERATOR_NAMESPACE } from '@quorum-operator/tools/demo/install.ts';
import { beforeAll, describe, expect, test } from 'vitest';
import { type Grant, grantName, grantsOf, unusedOf, usesOf } from '../src/rbac/grants.ts';
import { unexplainedRefusals } from '../src/rbac/refusals.ts';
import { podFacts } from '../src/scenario/evidence.ts';
import { isLocal, openStage } from '../src/scenario/stage.ts';

const ACCOUNT = { namespace: OPERATOR_NAMESPACE, name: 'quorum-operator' };
const USER = `system:serviceaccount:${ACCOUNT.namespace}:${ACCOUNT.name}`;
/** RoleBinding in an organization's namespace by which the operator has rights there. */
const BINDING = 'quorum-operator';

const OWNERS =
  'asked for by the admission plugin OwnerReferencesPermissionEnforcement, which clusters may have and this one has not';
const CERT_MANAGER = 'used where the Consortium names an issuer of cert-manager';
const OWN_PODS = 'used where the placement of a signer is changed from Deployment to Sidecar';
const RENEWAL = "used when the operator's own certificate is renewed, or its authority replaced";
const CHANGE =
  'used when it is edited by hand, or when a later version wants it otherwise; it is created without asking';
const ROLL_OUT = 'used after a roll-out, when nothing names the configuration of before any more';

const MEANWHILE = 'read when its status was written by somebody else meanwhile';
const REFUSED = 'asked for by the checklist, at a name that nobody has: each such request is refused, as it must be';

const FIRST = 'used in namespaces of organizations, where it has rights of its own only after this';
const SNAPSHOTS = 'used where a backup asks for chain data, in clusters whose storage makes snapshots';
/** Grants that a run of the scenarios may leave unused, and why the operator has them all the same. */
const EXCEPTIONS: Record<string, string> = {
  'cluster: bind clusterroles.rbac.authorization.k8s.io quorum-operator-organization':
    'asked for by the API server itself when the RoleBinding is made; no request has this verb',
  'cluster: update consortiums/finalizers.quorum-operator.io': OWNERS,
  'cluster: update hsmsigners/finalizers.quorum-operator.io': OWNERS,
  'cluster: update quorumbackups/finalizers.quorum-operator.io': OWNERS,
  'cluster: update quorumnodes/finalizers.quorum-operator.io': OWNERS,
  'cluster: update tesseranodes/finalizers.quorum-operator.io': OWNERS,
  'cluster: create namespaces': 'the example brings its namespaces; the operator makes those that are missing',
  'cluster: get consortiums.quorum-operator.io': MEANWHILE,
  'cluster: get hsmsigners.quorum-operator.io': MEANWHILE,
  'cluster: get quorumbackups.quorum-operator.io': MEANWHILE,
  'cluster: get quorumnodes.quorum-operator.io': MEANWHILE,
  'cluster: get tesseranodes.quorum-operator.io': MEANWHILE,
  'cluster: get rolebindings.rbac.authorization.k8s.io': FIRST,
  'cluster: create rolebindings.rbac.authorization.k8s.io': FIRST,
  'cluster: patch rolebindings.rbac.authorization.k8s.io': FIRST,
  'cluster: list networkpolicies.networking.k8s.io':
    'used where a vault is in the cluster, in a namespace of its owner',
  'cluster: get namespaces': 'read only where the cache does not know the namespace yet',
  'organizations: get certificates.cert-manager.io': CERT_MANAGER,
  'organizations: create certificates.cert-manager.io': CERT_MANAGER,
  'organizations: patch certificates.cert-manager.io': CERT_MANAGER,
  'organizations: patch certificates/status.cert-manager.io': CERT_MANAGER,
  'organizations: create persistentvolumeclaims':
    "the example's signers have a Postgres; an embedded database has a claim",
  'organizations: patch persistentvolumeclaims': 'used when a volume is asked to be larger',
  'organizations: list volumesnapshots.snapshot.storage.k8s.io': SNAPSHOTS,
  'organizations: create volumesnapshots.snapshot.storage.k8s.io': SNAPSHOTS,
  'organizations: delete volumesnapshots.snapshot.storage.k8s.io': SNAPSHOTS,
  'organizations: get jobs.batch': 'read only where the Job exists and the cache does not know it yet',
  'organizations: list controllerrevisions.apps': ROLL_OUT,
  'organizations: delete secrets': ROLL_OUT,
  'organizations: delete pods': 'used in roll-outs',
  'organizations: delete services': 'used when a node is deleted together with its key (deletionPolicy: Delete)',
  'organizations: delete deployments.apps': OWN_PODS,
  'quorum-system: patch secrets quorum-operator-ca,quorum-operator-client-tls': RENEWAL,
  'organizations: get pods/exec checklist-probe.quorum-operator.io': REFUSED,
  'cluster: get nodes/proxy checklist-probe.quorum-operator.io': REFUSED,
  'organizations: patch resourcequotas': CHANGE,
  'organizations: patch limitranges': CHANGE,
  'organizations: patch deployments.apps': CHANGE,
  'organizations: patch serviceaccounts': CHANGE,
  'organizations: patch roles.rbac.authorization.k8s.io': CHANGE,
};

/**
 * Runs after all other scenarios, over what they did: the API server's audit log holds every request that the operator made.
 */
describe.skipIf(!isLocal())('the rights of the operator, by the audit log of a local cluster', () => {
  let cluster: Cluster;
  let entries: AuditEntry[];
  let grants: Grant[];
  /** Namespaces that belonged to an organization at any time. */
  let organizations: Set<string>;

  beforeAll(async () => {
    ({ cluster } = await openStage());
    entries = await readAuditLog(cluster.auditLog as string);
    grants = grantsOf((await render({ namespace: OPERATOR_NAMESPACE })) as never, ACCOUNT, ORGANIZATION_CLUSTER_ROLE);
    organizations = new Set(
      entries
        .filter(
          ({ resource, name, code, user }) =>
            resource === 'rolebindings' && name === BINDING && code < 300 && user === USER,
        )
        .flatMap(({ namespace }) => namespace ?? []),
    );
  });

  test('are granted to no more than is used, a short list with reasons excepted', ({ skip }) => {
    const whole = entries.some(({ verb, resource, name }) => verb === 'delete' && resource === 'quorumnodes' && name);
    skip(!whole, 'the scenarios that delete and heal have not run in this cluster');
    const uses = usesOf(entries.filter(({ user }) => user === USER));
    const unused = unusedOf(grants, uses, organizations).map(grantName);
    expect(unused.filter((grant) => !(grant in EXCEPTIONS))).toEqual([]);
    const granted = grants.map(grantName);
    expect(Object.keys(EXCEPTIONS).filter((grant) => !granted.includes(grant))).toEqual([]);
  });

  test('are enough: nothing was refused while they stood', () => {
    expect(
      entries.some(({ user }) => user === USER),
      `requests of ${USER}`,
    ).toBe(true);
    expect(unexplainedRefusals(entries, USER, BINDING)).toEqual([]);
  });

  test('are those of the roles that are installed', async () => {
    const { stdout } = await cluster.kubectl([
      'get',
      'clusterrole',
      'quorum-operator',
      ORGANIZATION_CLUSTER_ROLE,
      '-o',
      'json',
    ]);
    const { items } = JSON.parse(stdout) as { items: object[] };
    const installed = (items as { metadata: { name: string }; rules: object[] }[]).map(({ rules }) => rules);
    const rendered = (await render({ namespace: OPERATOR_NAMESPACE })) as unknown as {
      kind: string;
      rules: object[];
    }[];
    expect(installed).toEqual(rendered.filter(({ kind }) => kind === 'ClusterRole').map(({ rules }) => rules));
  });

  test('end at the process: own uid, no capability, seccomp, read-only root, in a namespace that enforces restricted', async () => {
    const { stdout: level } = await cluster.kubectl([
      'get',
      'namespace',
      OPERATOR_NAMESPACE,
      '-o',
      'jsonpath={.metadata.labels.pod-security\\.kubernetes\\.io/enforce}',
    ]);
    expect(level).toBe('restricted');
    const { stdout } = await cluster.kubectl([
      'get',
      'pods',
      '-n',
      OPERATOR_NAMESPACE,
      '-l',
      'app.kubernetes.io/component=operator',
      '--field-selector=status.phase=Running',
      '-o',
      'jsonpath={.items[*].metadata.name}',
    ]);
    const pods = stdout.split(' ');
    const facts = (await Promise.all(pods.map((pod) => podFacts(cluster, OPERATOR_NAMESPACE, pod)))).flat();
    expect(facts.length).toBeGreaterThan(0);
    for (const process of facts) {
      expect(process).toMatchObject({
        uid: 10000,
        gid: 10000,
        capEff: '0000000000000000',
        capBnd: '0000000000000000',
        noNewPrivs: true,
        seccomp: 2,
        rootWritable: false,
      });
    }
  });
});
