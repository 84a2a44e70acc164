import { ORGANIZATION_CLUSTER_ROLE } from '@quorum-operator/common/base/names.ts';
import { type AuditEntry, readAuditLog } from '@quorum-operator/common/test/api-server/audit.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { render } from '@quorum-operator/tools/chart/helm.ts';
import { getField, getItems } from '@quorum-operator/tools/cluster/kubectl.ts';
import { OPERATOR_NAMESPACE } from '@quorum-operator/tools/demo/install.ts';
import { beforeAll, describe, expect, test } from 'vitest';
import { type Grant, grantName, grantsOf, unusedOf, usesOf } from '../src/rbac/grants.ts';
import { unexplainedRefusals } from '../src/rbac/refusals.ts';
import { podFacts } from '../src/scenario/evidence.ts';
import { isLocal, openSharedCluster } from '../src/scenario/shared-cluster.ts';

const ACCOUNT = { namespace: OPERATOR_NAMESPACE, name: 'quorum-operator' };
const USER = `system:serviceaccount:${ACCOUNT.namespace}:${ACCOUNT.name}`;
/** Name of the RoleBinding that gives the operator permissions in an organization's namespace. */
const BINDING = 'quorum-operator';

const OWNERS =
  'required by the admission plugin OwnerReferencesPermissionEnforcement, which this cluster does not enable';
const CERT_MANAGER = 'used when the Consortium names a cert-manager issuer';
const OWN_PODS = 'used when the placement of a signer changes from Deployment to Sidecar';
const RENEWAL = "used when the operator's own certificate is renewed, or its CA is rotated";
const CHANGE = 'used when the object is edited by hand or an upgrade changes it';
const ROLL_OUT = 'used after a rollout, once nothing refers to the previous configuration';

const MEANWHILE = 'used after a conflict on a status write';
const REFUSED = 'a checklist probe for a nonexistent name, which admission must refuse';

const FIRST = 'used in organization namespaces to create the binding that grants everything else there';
const SNAPSHOTS = 'used when a backup includes chain data and the storage supports snapshots';
/** Grants that the scenarios may leave unused, each with the reason why the operator needs it. */
const EXCEPTIONS: Record<string, string> = {
  'cluster: get endpointslices.discovery.k8s.io kubernetes':
    'needed only after kustomize has moved the Role in namespace default',
  'cluster: get services kubernetes': 'needed only after kustomize has moved the Role in namespace default',
  'cluster: bind clusterroles.rbac.authorization.k8s.io quorum-operator-organization':
    'checked by the API server when the RoleBinding is created; no request has this verb',
  'cluster: update consortiums/finalizers.quorum-operator.io': OWNERS,
  'cluster: update hsmsigners/finalizers.quorum-operator.io': OWNERS,
  'cluster: update quorumbackups/finalizers.quorum-operator.io': OWNERS,
  'cluster: update quorumnodes/finalizers.quorum-operator.io': OWNERS,
  'cluster: update tesseranodes/finalizers.quorum-operator.io': OWNERS,
  'cluster: create namespaces': 'the example includes its namespaces; the operator creates only missing ones',
  'cluster: get consortiums.quorum-operator.io': MEANWHILE,
  'cluster: get hsmsigners.quorum-operator.io': MEANWHILE,
  'cluster: get quorumbackups.quorum-operator.io': MEANWHILE,
  'cluster: get quorumnodes.quorum-operator.io': MEANWHILE,
  'cluster: get tesseranodes.quorum-operator.io': MEANWHILE,
  'cluster: get rolebindings.rbac.authorization.k8s.io': FIRST,
  'cluster: create rolebindings.rbac.authorization.k8s.io': FIRST,
  'cluster: patch rolebindings.rbac.authorization.k8s.io': FIRST,
  'cluster: list networkpolicies.networking.k8s.io': 'used when a vault runs in another namespace of the cluster',
  'cluster: get storageclasses.storage.k8s.io': 'used only while a pod with an unbound claim cannot be scheduled',
  'cluster: get namespaces': 'used only when the namespace is not cached yet',
  'organizations: get certificates.cert-manager.io': CERT_MANAGER,
  'organizations: create certificates.cert-manager.io': CERT_MANAGER,
  'organizations: patch certificates.cert-manager.io': CERT_MANAGER,
  'organizations: delete certificates.cert-manager.io': CERT_MANAGER,
  'organizations: patch certificates/status.cert-manager.io': CERT_MANAGER,
  'organizations: create persistentvolumeclaims':
    "used for an embedded signer database; the example's signers use Postgres",
  'organizations: patch persistentvolumeclaims': 'used to expand a volume',
  'organizations: list volumesnapshots.snapshot.storage.k8s.io': SNAPSHOTS,
  'organizations: create volumesnapshots.snapshot.storage.k8s.io': SNAPSHOTS,
  'organizations: delete volumesnapshots.snapshot.storage.k8s.io': SNAPSHOTS,
  'organizations: get jobs.batch': 'used only when an existing Job is not cached yet',
  'organizations: list controllerrevisions.apps': ROLL_OUT,
  'organizations: delete secrets': ROLL_OUT,
  'organizations: delete pods': 'used in rollouts',
  'organizations: delete services': 'used when a node is deleted together with its key (deletionPolicy: Delete)',
  'organizations: delete deployments.apps': OWN_PODS,
  'quorum-system: patch secrets quorum-operator-ca,quorum-operator-client-tls': RENEWAL,
  'organizations: get pods/exec checklist-probe.quorum-operator.io': REFUSED,
  'organizations: create pods/exec checklist-probe.quorum-operator.io': REFUSED,
  'cluster: get nodes/proxy checklist-probe.quorum-operator.io': REFUSED,
  'organizations: patch resourcequotas': CHANGE,
  'organizations: patch limitranges': CHANGE,
  'organizations: patch deployments.apps': CHANGE,
  'organizations: patch serviceaccounts': CHANGE,
  'organizations: patch roles.rbac.authorization.k8s.io': CHANGE,
};

/** Runs after all other scenarios and checks the operator's requests in the API server's audit log. */
describe.skipIf(!isLocal())("the operator's permissions, checked against the audit log of a local cluster", () => {
  let cluster: Cluster;
  let entries: AuditEntry[];
  let grants: Grant[];
  /** Namespaces that belonged to an organization at any time. */
  let organizations: Set<string>;

  beforeAll(async () => {
    ({ cluster } = await openSharedCluster());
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

  test('permissions are granted to no more than is used, apart from the listed exceptions', ({ skip }) => {
    skip(process.env.QUORUM_AUDIT_INCOMPLETE === '1', 'this run leaves out scenarios that use some permissions');
    const whole = entries.some(({ verb, resource, name }) => verb === 'delete' && resource === 'quorumnodes' && name);
    skip(!whole, 'the scenarios that delete and heal have not run in this cluster');
    const uses = usesOf(entries.filter(({ user }) => user === USER));
    const unused = unusedOf(grants, uses, organizations).map(grantName);
    expect(unused.filter((grant) => !(grant in EXCEPTIONS))).toEqual([]);
    const granted = grants.map(grantName);
    expect(Object.keys(EXCEPTIONS).filter((grant) => !granted.includes(grant))).toEqual([]);
  });

  test('no request of the operator was denied while its RoleBinding existed', () => {
    expect(
      entries.some(({ user }) => user === USER),
      `requests of ${USER}`,
    ).toBe(true);
    expect(unexplainedRefusals(entries, USER, BINDING)).toEqual([]);
  });

  test('the installed ClusterRoles match the chart', async () => {
    const items = await getItems<object>(cluster, [
      'clusterrole',
      'quorum-operator-break-glass',
      'quorum-operator',
      ORGANIZATION_CLUSTER_ROLE,
      ...['editor', 'auditor', 'consortium-viewer', 'relay'].map((role) => `quorum-operator-${role}`),
    ]);
    const installed = (items as { metadata: { name: string }; rules: object[] }[]).map(({ rules }) => rules);
    const rendered = (await render({ namespace: OPERATOR_NAMESPACE })) as unknown as {
      kind: string;
      rules: object[];
    }[];
    expect(installed).toEqual(rendered.filter(({ kind }) => kind === 'ClusterRole').map(({ rules }) => rules));
  });

  test('the operator runs with its own UID, no capabilities, seccomp and a read-only root in a restricted namespace', async () => {
    const level = await getField(
      cluster,
      ['namespace', OPERATOR_NAMESPACE],
      '{.metadata.labels.pod-security\\.kubernetes\\.io/enforce}',
    );
    expect(level).toBe('restricted');
    const stdout = await getField(
      cluster,
      [
        'pods',
        '-n',
        OPERATOR_NAMESPACE,
        '-l',
        'app.kubernetes.io/component=operator',
        '--field-selector=status.phase=Running',
      ],
      '{.items[*].metadata.name}',
    );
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
