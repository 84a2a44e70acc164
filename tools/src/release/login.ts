import { readdir, readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { RunResult, run } from '@quorum-operator/common/test/programs/process.ts';
import type { Engine } from '../images/engine.ts';
import type { Registry } from './options.ts';

type RegistryOutcome = 'accepted' | 'unauthorized' | 'untrusted' | 'plain-http' | 'unreachable';

/** Classifies a registry's response to a request for a nonexistent image, from the client's error message. */
export function classify({ code, stderr }: Pick<RunResult, 'code' | 'stderr'>): RegistryOutcome {
  if (code === 0) return 'accepted';
  if (/x509:|failed to verify certificate/.test(stderr)) return 'untrusted';
  if (/HTTP response to HTTPS client/.test(stderr)) return 'plain-http';
  if (/unauthori[sz]ed|denied|forbidden|credential|authenticat|authoriz|invalid username/i.test(stderr)) {
    return 'unauthorized';
  }
  return /(manifest|name) unknown|not found|not known to registry/i.test(stderr) ? 'accepted' : 'unreachable';
}

export interface Session {
  readonly engine: Engine['name'];
  readonly registry: Registry;
  readonly run: typeof run;
}

/** Docker takes this setting from its daemon, not from a flag. */
export function transportFlags({ engine, registry }: Session): string[] {
  return engine === 'podman' && registry.plainHttp ? ['--tls-verify=false'] : [];
}

function tryCommand({ run }: Session, program: string, args: string[]): Promise<RunResult> {
  const late = (error: Error) => ({ code: 1, stdout: '', stderr: error.message });
  return run(program, args, { allowFailure: true, timeoutMs: 30_000 }).catch(late);
}

function refusal(
  { engine, registry: { host } }: Session,
  outcome: Exclude<RegistryOutcome, 'accepted'>,
  { stderr }: RunResult,
) {
  // Buildx does not read the daemon's certs.d when it pushes an index.
  const trust =
    engine === 'docker'
      ? "add its CA to the system's trust store and restart Docker"
      : `save its CA as /etc/containers/certs.d/${host}/ca.crt`;
  const advice = {
    unauthorized: `${host} refuses the login: the password is wrong, expired or missing. Run: ${engine} login ${host}`,
    untrusted: `the TLS certificate of ${host} is not trusted. Check that it names this host, and ${trust}`,
    'plain-http': `${host} does not use TLS. If that is intended, add --plain-http${engine === 'docker' ? ' and list the host under insecure-registries in daemon.json' : ''}`,
    unreachable: `${host} does not respond as a registry. Check the host and port in --registry`,
  }[outcome];
  return new Error(`${advice}\n  ${stderr.trim().split('\n').at(-1)}`);
}

/**
 * Checks the address, the certificate and the engine's stored login, and writes nothing to the registry.
 * @returns whether the registry reports a missing image as not found. Docker Hub and others return "denied" instead.
 */
export async function checkEngineLogin(session: Session, log: (line: string) => void): Promise<boolean> {
  const { engine, registry } = session;
  const flags = transportFlags(session);
  const pull = await tryCommand(session, engine, [
    'pull',
    '--quiet',
    ...flags,
    `${registry.prefix}/operator:login-check`,
  ]);
  const outcome = classify(pull);
  if (outcome !== 'accepted' && outcome !== 'unauthorized') throw refusal(session, outcome, pull);
  // Without a terminal, login only validates the stored credentials.
  const loggedIn = (await tryCommand(session, engine, ['login', ...flags, registry.host])).code === 0;
  if (!loggedIn && outcome === 'unauthorized') throw refusal(session, outcome, pull);
  log(loggedIn ? `logged in to ${registry.host}` : `no login for ${registry.host}; pushing anonymously`);
  return outcome === 'accepted';
}

/** Returns flags that give Helm the engine's login and CA. Helm falls back to Docker's login by itself. */
export async function helmFlags({ engine, registry: { host, plainHttp } }: Session): Promise<string[]> {
  const authFile = engine === 'podman' ? await podmanAuthFile(host) : undefined;
  const caFile = await engineCa(host);
  return [
    ...(authFile === undefined ? [] : ['--registry-config', authFile]),
    ...(plainHttp ? ['--plain-http'] : caFile === undefined ? [] : ['--ca-file', caFile]),
  ];
}

/** @param admitsMissing see `checkEngineLogin` */
export async function checkHelmLogin(session: Session, helm: string, admitsMissing: boolean): Promise<void> {
  const { prefix, host } = session.registry;
  const chart = [`oci://${prefix}/quorum-operator`, '--version', '0.0.0-login-check'];
  const result = await tryCommand(session, helm, ['show', 'chart', ...chart, ...(await helmFlags(session))]);
  const outcome = classify(result);
  if (outcome === 'accepted' || (outcome === 'unauthorized' && !admitsMissing)) return;
  if (outcome !== 'unauthorized') throw refusal(session, outcome, result);
  throw new Error(`Helm cannot use the login of ${session.engine} for ${host}. Run: helm registry login ${host}`);
}

/** Finds the first of podman's auth files, in podman's search order, that has an entry for the host. */
async function podmanAuthFile(host: string): Promise<string | undefined> {
  const { REGISTRY_AUTH_FILE, XDG_RUNTIME_DIR, XDG_CONFIG_HOME = join(homedir(), '.config') } = process.env;
  const runtime = XDG_RUNTIME_DIR ? join(XDG_RUNTIME_DIR, 'containers') : `/run/containers/${process.getuid?.()}`;
  for (const file of [
    REGISTRY_AUTH_FILE || join(runtime, 'auth.json'),
    join(XDG_CONFIG_HOME, 'containers/auth.json'),
  ]) {
    if ((await readFile(file, 'utf8').catch(() => '')).includes(JSON.stringify(host))) return file;
  }
  return undefined;
}

async function engineCa(host: string): Promise<string | undefined> {
  for (const base of [
    join(homedir(), '.config/containers'),
    '/etc/containers',
    join(homedir(), '.docker'),
    '/etc/docker',
  ]) {
    const folder = join(base, 'certs.d', host);
    const file = (await readdir(folder).catch(() => [])).find((name) => name.endsWith('.crt'));
    if (file !== undefined) return join(folder, file);
  }
  return undefined;
}
