/** Returns the host names in a Service's certificate: the short name, then the fully qualified name. */
export function serviceNames(name: string, namespace: string, clusterDomain: string): [string, string] {
  const short = `${name}.${namespace}.svc`;
  return [short, `${short}.${clusterDomain}`];
}
