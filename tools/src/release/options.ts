import { resolve } from 'node:path';
import { parseArgs } from 'node:util';

export const PLATFORMS: readonly string[] = ['linux/amd64', 'linux/arm64'];

export const USAGE = `npm run release -- --registry PREFIX [options]
  --registry PREFIX     where to push, for example registry.example.com/quorum
  --out DIR             where to write the chart, install.yaml and the SBOM (default: dist/release)
  --version VERSION     image tag and chart version (default: the version in package.json)
  --pull-secret NAME    image pull Secret to set in the chart and install.yaml
  --platform LIST       platforms to build; fails if one cannot be built (default: ${PLATFORMS.join(',')}, where the builder supports them)
  --base-images KIND    official: pulled from Docker Hub; local: built with mmdebstrap (default for podman as root)
  --plain-http          the registry does not use TLS

Credentials come from docker login or podman login. See docs/release.md.`;

export interface Registry {
  /** Host and path, without a trailing slash. */
  readonly prefix: string;
  /** Host name, with the port if given. */
  readonly host: string;
  readonly plainHttp: boolean;
}

export interface ReleaseOptions {
  readonly registry: Registry;
  /** Absolute path. */
  readonly out: string;
  readonly version?: string;
  readonly pullSecret?: string;
  readonly platforms?: readonly string[];
  readonly bases?: 'official' | 'local';
}

const DNS_NAME = '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*';
const HOST = new RegExp(`^${DNS_NAME}(:(?<port>[1-9]\\d*))?$`);
const PATH_SEGMENT = /^[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*$/;
/** SemVer without build metadata, since an image tag cannot contain "+". */
const VERSION = /^(0|[1-9]\d*)(\.(0|[1-9]\d*)){2}(-(?!0\d+(\.|$))[-\w]+(\.(?!0\d+(\.|$))[-\w]+)*)?$/;

/** Resolves a relative `--out` against `cwd`. An error names the option and its valid values. */
export function parseOptions(args: string[], cwd: string): ReleaseOptions {
  const text = { type: 'string' } as const;
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      registry: text,
      out: text,
      version: text,
      'pull-secret': text,
      platform: text,
      'base-images': text,
      'plain-http': { type: 'boolean', default: false },
    },
  });
  const { registry, out = 'dist/release', version, 'pull-secret': pullSecret, 'base-images': bases } = values;
  if (!registry || positionals.length > 0) {
    throw new Error(`--registry is required. With npm run, put "--" before the options.\n\n${USAGE}`);
  }
  if (version !== undefined && (!VERSION.test(version) || version.includes('_') || version.length > 63)) {
    throw new Error(`--version ${version}: use a semantic version without "v" or "+", such as 1.2.3 or 1.2.3-rc.1`);
  }
  if (pullSecret !== undefined && (!new RegExp(`^${DNS_NAME}$`).test(pullSecret) || pullSecret.length > 253)) {
    throw new Error('--pull-secret: must be a Secret name, made of lowercase letters, digits, "-" and "."');
  }
  if (bases !== undefined && bases !== 'official' && bases !== 'local') {
    throw new Error(`--base-images ${bases}: use official or local`);
  }
  const platforms = values.platform === undefined ? undefined : [...new Set(values.platform.split(','))];
  if (platforms?.some((platform) => !PLATFORMS.includes(platform))) {
    throw new Error(`--platform ${values.platform}: use ${PLATFORMS.join(', ')} or both, separated by a comma`);
  }
  if (out === '') throw new Error('--out: must be a directory path');
  return {
    registry: { ...parsePrefix(registry), plainHttp: values['plain-http'] },
    out: resolve(cwd, out),
    version,
    pullSecret,
    platforms,
    bases,
  };
}

function parsePrefix(input: string): Pick<Registry, 'prefix' | 'host'> {
  // Do not echo the value, because it may contain a password.
  if (input.includes('@')) {
    throw new Error('--registry must not contain credentials or a digest. Log in with docker login or podman login.');
  }
  const refuse = (problem: string) =>
    new Error(`--registry ${input}: ${problem}. Use HOST[:PORT][/PATH], such as registry.example.com/quorum.`);
  if (input.includes('://')) throw refuse('leave out the scheme');
  const prefix = input.replace(/\/+$/, '');
  const [host = '', ...path] = prefix.split('/');
  const match = HOST.exec(host);
  if (match === null || Number(match.groups?.port) > 65535) throw refuse(`"${host}" is not a lowercase host and port`);
  // An engine would treat such a name as a Docker Hub account.
  if (!/[.:]|^localhost$/.test(host)) throw refuse(`the host is missing. For Docker Hub, use docker.io/${host}`);
  const bad = path.find((segment) => !PATH_SEGMENT.test(segment));
  if (bad !== undefined) throw refuse(`"${bad}" may have only lowercase letters, digits and separators, and no tag`);
  if (prefix.length > 230) throw refuse('it is longer than 230 characters');
  return { prefix, host };
}
