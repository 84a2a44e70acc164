import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { KubeApiError, KubeConnectionError } from '@quorum-operator/common/kube/client.ts';

export interface MissingPermission {
  /** The user name that the API server authenticated. */
  readonly user: string;
  readonly verb: string;
  /** Resource with any subresource, such as `pods/log`. */
  readonly resource: string;
  /** Empty for the core group. */
  readonly group: string;
  /** Undefined at the cluster scope. */
  readonly namespace?: string | undefined;
}

const REFUSAL =
  /User "(?<user>[^"]*)" cannot (?<verb>\S+) resource "(?<resource>[^"]+)" in API group "(?<group>[^"]*)"(?: in the namespace "(?<namespace>[^"]+)"| at the cluster scope)/;

/** Parses an RBAC denial. Returns undefined for other errors, including admission denials. */
export function missingPermission(error: unknown): MissingPermission | undefined {
  if (!(error instanceof KubeApiError) || error.code !== 403) return undefined;
  const found = REFUSAL.exec(error.message)?.groups;
  if (found === undefined) return undefined;
  const { user = '', verb = '', resource = '', group = '', namespace } = found;
  return { user, verb, resource, group, namespace };
}

export function explainMissingPermission({ user, verb, resource, group, namespace }: MissingPermission): string {
  const of = group === '' ? resource : `${resource}.${group}`;
  const [where, kind, scope] =
    namespace === undefined
      ? ['at the cluster scope', 'cluster', '']
      : [`in namespace ${namespace}`, '', ` -n ${namespace}`];
  const role = `quorum-${verb}-${resource.replace('/', '-')}`;
  // The Role is shared by all users who need this permission, so the binding's name must include the user.
  const binding = `${role}-${user.replace(/[^\w.:@-]/g, '-')}`;
  const quotedUser = /^[\w.:@/#-]+$/.test(user) ? user : `'${user.replaceAll("'", "'\\''")}'`;
  return (
    `${user} lacks permission to ${verb} ${of} ${where}. An administrator can grant it with\n` +
    `  kubectl create ${kind}role ${role} --verb=${verb} --resource=${of}${scope}\n` +
    `  kubectl create ${kind}rolebinding ${binding} --${kind}role=${role} --user=${quotedUser}${scope}`
  );
}

export function explain(error: unknown): string {
  const permission = missingPermission(error);
  if (permission !== undefined) return explainMissingPermission(permission);
  if (error instanceof KubeApiError && error.code === 403) return `the API server denied the request: ${error.message}`;
  if (error instanceof KubeApiError && error.code === 401) {
    return 'authentication failed: the credentials of the kubeconfig are wrong or have expired';
  }
  if (error instanceof KubeApiError && error.code === 404) {
    const { kind, group, name } = error.details ?? {};
    if (name !== undefined) {
      const resource = [kind, group].filter(Boolean).join('.');
      return `${resource} ${name} does not exist (${error.request}). List the existing ones with kubectl get ${resource} -A`;
    }
    return 'this cluster does not serve the API group quorum-operator.io. Check that the operator is installed (helm install quorum-operator)';
  }
  if (error instanceof KubeConnectionError) return `the cluster cannot be reached: ${error.message}`;
  return messageOf(error);
}
