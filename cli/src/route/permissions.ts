/** The Kubernetes permissions that a route needs, checked together so that one message names all that are missing. */
import { GROUP } from '@quorum-operator/common/base/names.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';

interface Permissions {
  /** Name of the Role that the message suggests. */
  readonly role: string;
  readonly purpose: string;
  /** Resources in the syntax of `kubectl create role`. */
  readonly rules: Readonly<Record<string, readonly string[]>>;
}

export const FIND_GATEWAY: Permissions = {
  role: 'quorum-gateway-reader',
  purpose: 'to find a gateway',
  rules: { [`hsmsigners.${GROUP}`]: ['list'], [`quorumnodes.${GROUP}`]: ['list'], pods: ['list'] },
};

export const READ_CA: Permissions = {
  role: 'quorum-ca-reader',
  purpose: 'to read ConfigMap organization-ca (or give --ca-file)',
  rules: { configmaps: ['get'] },
};

/** A port-forward over WebSocket is a GET. Kubernetes 1.35 and later also require `create`. */
export const RUN_RELAY: Permissions = {
  role: 'quorum-relay',
  purpose: 'to run a relay',
  rules: { 'jobs.batch': ['create', 'patch', 'delete'], pods: ['list'], 'pods/portforward': ['get', 'create'] },
};

/** @throws Error that lists the missing permissions and the commands that grant them */
export async function requirePermissions(
  client: KubeClient,
  namespace: string,
  ...needed: Permissions[]
): Promise<void> {
  const lacking = await Promise.all(
    needed.map(async (one) => ({ ...one, missing: await missing(client, namespace, one) })),
  );
  const failed = lacking.filter((one) => one.missing.length > 0);
  if (failed.length === 0) return;
  const user = await whoAmI(client);
  const quoted = /^[\w.:@/#-]+$/.test(user) ? user : `'${user.replaceAll("'", "'\\''")}'`;
  const paragraphs = failed.map(({ role, purpose, rules, missing: list }) => {
    // `kubectl create role` grants all its verbs on all its resources, so each set of verbs needs its own Role.
    const sets = new Map<string, string[]>();
    for (const [resource, verbs] of Object.entries(rules)) {
      if (list.some((one) => one.resource === resource))
        sets.set(`${verbs}`, [...(sets.get(`${verbs}`) ?? []), resource]);
    }
    const commands = [...sets].flatMap(([verbs, resources]) => {
      const name = `${role}-${resources.map((resource) => /(\w+)(\..*)?$/.exec(resource)![1]).join('-')}`;
      return [
        `  kubectl create role ${name} --verb=${verbs} --resource=${resources} -n ${namespace}`,
        `  kubectl create rolebinding ${name}-${user.replace(/[^\w.:@-]/g, '-')} --role=${name} --user=${quoted} -n ${namespace}`,
      ];
    });
    const summary = list.map(({ verb, resource }) => `${verb} ${resource}`).join(', ');
    const problem = `${user} lacks permissions in namespace ${namespace} ${purpose}: ${summary}.`;
    return [`${problem} An administrator can grant them with`, ...commands].join('\n');
  });
  throw new Error(paragraphs.join('\n'));
}

async function missing(
  client: KubeClient,
  namespace: string,
  { rules }: Permissions,
): Promise<{ verb: string; resource: string }[]> {
  const all = Object.entries(rules).flatMap(([resource, verbs]) => verbs.map((verb) => ({ verb, resource })));
  const allowed = await Promise.all(
    all.map(async ({ verb, resource: written }) => {
      const [, resource, group = '', subresource] = /^(\w+)(?:\.([^/]+))?(?:\/(\w+))?$/.exec(written)!;
      const { status } = await client.send<{ status: { allowed: boolean } }>({
        method: 'POST',
        path: '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
        body: { spec: { resourceAttributes: { namespace, verb, group, resource, subresource } } },
      });
      return status.allowed;
    }),
  );
  return all.filter((_, index) => !allowed[index]);
}

async function whoAmI(client: KubeClient): Promise<string> {
  const review = await client
    .send<{ status: { userInfo: { username: string } } }>({
      method: 'POST',
      path: '/apis/authentication.k8s.io/v1/selfsubjectreviews',
      body: {},
    })
    .catch(() => undefined);
  return review?.status.userInfo.username ?? 'USER';
}
