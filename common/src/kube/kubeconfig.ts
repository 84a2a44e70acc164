/** Configuration, credentials and TLS settings from @kubernetes/client-node, corrected where it differs from kubectl (ADR 0030). */
import { existsSync, readFileSync } from 'node:fs';
import type { RequestOptions } from 'node:https';
import { delimiter, dirname, join, resolve, sep } from 'node:path';
import { findHomeDir, KubeConfig } from '@kubernetes/client-node/dist/config.js';
import type { Cluster, User } from '@kubernetes/client-node/dist/config_types.js';
import { parse } from 'yaml';
import type { CredentialPlugin } from './credential-plugin.ts';
import type { ApiServerAccess } from './types.ts';

export interface Login {
  readonly access: ApiServerAccess;
  /** Set when `access` has no credential of its own. */
  readonly plugin?: CredentialPlugin | undefined;
}

const fromTokenFile = (tokenFile: string): User['authProvider'] => ({ name: 'tokenFile', config: { tokenFile } });

/** Avoids `loadFromCluster`, which uses plain HTTP when the port is 80, 8080 or 8001. */
export function serviceAccountLogin(server: string, directory: string): Promise<Login> {
  return login(
    { name: 'in-cluster', server, caFile: join(directory, 'ca.crt'), skipTLSVerify: false },
    { name: 'service-account', authProvider: fromTokenFile(join(directory, 'token')) },
  );
}

/** @throws Error when there is no kubeconfig, or it lacks the context */
export function kubeconfigLogin(source: string | undefined, context: string | undefined): Promise<Login> {
  const configs = source === undefined ? defaultFiles().map(load) : [load(source)];
  const merged = new KubeConfig();
  // Look-ups return the first entry of a name, which is kubectl's rule; `mergeConfig` rejects repeated names.
  merged.loadFromOptions({
    clusters: configs.flatMap(({ clusters }) => clusters),
    users: configs.flatMap(({ users }) => users),
    contexts: configs.flatMap(({ contexts }) => contexts),
    currentContext: context ?? configs.find(({ currentContext }) => currentContext)?.currentContext ?? '',
  });
  const cluster = merged.getCurrentCluster();
  if (cluster === null) {
    const known = merged.contexts.map(({ name }) => name).join(', ') || 'none';
    throw new Error(`The kubeconfig has no usable context '${merged.currentContext}'; it has: ${known}.`);
  }
  // Without a user the library would omit the cluster's TLS settings too.
  return login(cluster, merged.getCurrentUser() ?? { name: 'anonymous' });
}

/** For clients of `node:https`, such as `ws`: an agent with the API server's TLS settings and proxy. */
export async function apiServerAgent({ server, proxyUrl, tls }: ApiServerAccess): Promise<RequestOptions['agent']> {
  const config = new KubeConfig();
  const skipTLSVerify = tls.rejectUnauthorized === false;
  config.loadFromClusterAndUser({ name: 'cluster', server, proxyUrl, skipTLSVerify }, { name: 'anonymous' });
  const options: RequestOptions = { ...tls };
  await config.applyToHTTPSOptions(options);
  return options.agent;
}

function defaultFiles(): string[] {
  const listed = process.env.KUBECONFIG;
  const files = (listed?.length ? listed.split(delimiter) : [join(findHomeDir() ?? sep, '.kube', 'config')]).filter(
    (file) => existsSync(file),
  );
  if (files.length > 0) return files;
  const reason = listed
    ? `no file of KUBECONFIG=${listed} exists`
    : 'KUBECONFIG is not set, and ~/.kube/config does not exist';
  throw new Error(`There is no kubeconfig: ${reason}.`);
}

/** @param source a path, or the text of a kubeconfig */
function load(source: string): KubeConfig {
  const [text, folder] = source.includes('\n') ? [source, '.'] : [readFileSync(source, 'utf8'), dirname(source)];
  const config = new KubeConfig();
  if (text.trim() === '') return config;
  config.loadFromString(text);
  config.makePathsAbsolute(folder);
  // The library drops `tokenFile`, and leaves a plugin's path relative to the working directory.
  const { users } = parse(text, { logLevel: 'silent' }) as { users?: { user?: { tokenFile?: string } }[] };
  config.users = config.users.map((user, index) => {
    const tokenFile = users?.[index]?.user?.tokenFile;
    if (tokenFile) return { ...user, token: undefined, authProvider: fromTokenFile(resolve(folder, tokenFile)) };
    if (!user.exec?.command?.includes(sep)) return user;
    return { ...user, exec: { ...user.exec, command: resolve(folder, user.exec.command) } };
  });
  return config;
}

async function login(cluster: Cluster, { exec, ...user }: User): Promise<Login> {
  const config = new KubeConfig();
  config.loadFromClusterAndUser(cluster, user);
  const options: RequestOptions = {};
  await config.applyToHTTPSOptions(options);
  const headers = Object.fromEntries(
    Object.entries(options.headers ?? {}).map(([name, value]) => [name.toLowerCase(), String(value).trim()]),
  );
  if (options.auth) headers.authorization = `Basic ${Buffer.from(options.auth).toString('base64')}`;
  const { ca, cert, key, servername, rejectUnauthorized } = options as ApiServerAccess['tls'];
  const tls = { ca, cert, key, servername, rejectUnauthorized };
  return {
    access: { server: cluster.server, headers, tls, proxyUrl: cluster.proxyUrl || undefined },
    // As in kubectl, a static credential takes precedence over the plugin.
    plugin: exec && headers.authorization === undefined && cert === undefined ? exec : undefined,
  };
}
