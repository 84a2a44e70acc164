/** Runs a kubeconfig's exec plugin as kubectl does. The library's runner hides prompts and keeps rejected credentials. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { isatty } from 'node:tty';
import type { ApiServerAccess } from './types.ts';

/** `users[].user.exec` of a kubeconfig. */
export interface CredentialPlugin {
  readonly apiVersion: string;
  readonly command: string;
  readonly args?: string[] | null;
  readonly env?: { name: string; value: string }[] | null;
  readonly interactiveMode?: 'Never' | 'IfAvailable' | 'Always';
  readonly provideClusterInfo?: boolean;
  readonly installHint?: string;
}

/** `status` of an ExecCredential. */
interface Credential {
  readonly token?: string;
  readonly clientCertificateData?: string;
  readonly clientKeyData?: string;
  readonly expirationTimestamp?: string;
}

/** Shared by all clients of the process, including runs in progress, so that the user logs in once. */
const runs = new Map<string, { credential: Promise<Credential>; expiresAt: number }>();

/** Adds the plugin's credential, which is reused until it expires or is rejected. Throws if the plugin fails. */
export async function withPluginCredential(
  access: ApiServerAccess,
  plugin: CredentialPlugin,
): Promise<ApiServerAccess> {
  const id = JSON.stringify([access.server, plugin]);
  const known = runs.get(id);
  const run =
    known !== undefined && Date.now() < known.expiresAt
      ? known
      : { credential: runPlugin(plugin, access), expiresAt: Number.POSITIVE_INFINITY };
  runs.set(id, run);
  const rejected = (): void => {
    if (runs.get(id) === run) runs.delete(id);
  };
  run.credential.catch(rejected);
  const { token, clientCertificateData: cert, clientKeyData: key, expirationTimestamp } = await run.credential;
  if (expirationTimestamp) run.expiresAt = Date.parse(expirationTimestamp);
  const headers = token ? { ...access.headers, authorization: `Bearer ${token}` } : access.headers;
  return { ...access, headers, tls: { ...access.tls, cert, key }, rejected };
}

async function runPlugin(plugin: CredentialPlugin, { server, tls, proxyUrl }: ApiServerAccess): Promise<Credential> {
  const { apiVersion, command, interactiveMode } = plugin;
  const failure = (problem: string): Error => new Error(`credential plugin ${command} ${problem}`.trim());
  const interactive = interactiveMode !== 'Never' && isatty(0);
  if (interactiveMode === 'Always' && !interactive) throw failure('needs a terminal on standard input');
  const cluster = {
    server,
    'tls-server-name': tls.servername,
    'insecure-skip-tls-verify': tls.rejectUnauthorized === false || undefined,
    'certificate-authority-data': tls.ca?.toString('base64'),
    'proxy-url': proxyUrl,
  };
  const spec = { interactive, cluster: plugin.provideClusterInfo ? cluster : undefined };
  const child = spawn(command, plugin.args ?? [], {
    stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
    env: {
      ...process.env,
      ...Object.fromEntries((plugin.env ?? []).map(({ name, value }) => [name, value])),
      KUBERNETES_EXEC_INFO: JSON.stringify({ kind: 'ExecCredential', apiVersion, spec }),
    },
  });
  const [output, [code, signal]] = await Promise.all([text(child.stdout), once(child, 'close')]).catch(
    (error: NodeJS.ErrnoException) => {
      throw failure(`cannot be started (${error.code}). ${plugin.installHint ?? ''}`);
    },
  );
  if (code !== 0) throw failure(`failed with ${signal ?? `exit code ${code}`}`);
  try {
    const { status } = JSON.parse(output) as { status: Credential };
    if (status.token || (status.clientCertificateData && status.clientKeyData)) return status;
  } catch {
    // The parser's message would quote the output, which can contain a secret.
  }
  throw failure('did not print an ExecCredential with a token, or a certificate and key');
}
