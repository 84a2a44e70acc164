export function serviceNames(name: string, namespace: string, clusterDomain: string): [string, string] {
  const short = `${name}.${namespace}.svc`;
  return [short, `${short}.${clusterDomain}`];
}
