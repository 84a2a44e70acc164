/** Supported by the generated configuration, newest first. Review this list for each operator release. */
const SUPPORTED = ['24.4.2', '24.4.1', '24.4.0'] as const;

export function versionProblem(version: string): string | undefined {
  const release = /\d+\.\d+\.\d+/.exec(version)?.[0];
  if (release === SUPPORTED[0]) return undefined;
  const all = SUPPORTED.join(', ');
  if (SUPPORTED.some((one) => one === release)) return `${version} is supported, but ${SUPPORTED[0]} is newer`;
  return `${version} is not one of the supported releases (${all})`;
}

export function isSupported(version: string): boolean {
  const release = /\d+\.\d+\.\d+/.exec(version)?.[0];
  return SUPPORTED.some((one) => one === release);
}
