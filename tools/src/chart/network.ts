import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseManifests } from '@quorum-operator/cli/manifests/parse.ts';
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { CHART, type HelmResult, helm } from './helm.ts';

export const NETWORK_CHART = join(CHART, '..', 'quorum-network');

/** The content of a values file, as an object or as YAML. */
export type NetworkValues = object | string;

/** Runs a Helm command, such as `upgrade --install demo`, on the network chart. */
export async function helmNetwork(command: readonly string[], values: NetworkValues): Promise<HelmResult> {
  const folder = await mkdtemp(join(tmpdir(), 'quorum-values-'));
  try {
    const file = join(folder, 'values.yaml');
    await writeFile(file, typeof values === 'string' ? values : JSON.stringify(values));
    return await helm([...command, NETWORK_CHART, '-f', file]);
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** Throws helm's error output on failure. */
export async function renderNetworkText(values: NetworkValues, args: readonly string[] = []): Promise<string> {
  const { code, stdout, stderr } = await helmNetwork(['template', 'release', ...args], values);
  if (code !== 0) throw new Error(stderr);
  return stdout;
}

/** Reads the rendered scalars as Kubernetes does. */
export async function renderNetwork(values: NetworkValues, args: readonly string[] = []): Promise<Manifest[]> {
  const text = await renderNetworkText(values, args);
  return parseManifests({ name: 'rendered', text }).map(({ content }): Manifest => content);
}
