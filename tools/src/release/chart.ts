import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { parseDocument } from 'yaml';
import { CHART } from '../chart/helm.ts';
import { NETWORK_CHART } from '../chart/network.ts';

export interface ChartSettings {
  /** Values under `images`. */
  readonly images: Readonly<Record<'operator' | 'sidecar' | 'softhsm', string>>;
  readonly version: string;
  readonly pullSecret?: string;
}

/** Packages the chart into `out`, with the release's images as its default values. */
export async function packageChart(
  helm: string,
  { images, version, pullSecret }: ChartSettings,
  { scratch, out }: { scratch: string; out: string },
): Promise<{ file: string; version: string }> {
  const copy = join(scratch, 'chart');
  await cp(CHART, copy, { recursive: true });
  const values = parseDocument(await readFile(join(CHART, 'values.yaml'), 'utf8'));
  for (const [key, image] of Object.entries(images)) values.setIn(['images', key], image);
  if (pullSecret !== undefined) {
    values.setIn(['imagePullSecrets'], [{ name: pullSecret }]);
    values.setIn(['podDefaults', 'imagePullSecrets'], [{ name: pullSecret }]);
  }
  await writeFile(join(copy, 'values.yaml'), values.toString({ lineWidth: 0 }));
  await packageFolder(helm, copy, version, out);
  return { file: `quorum-operator-${version}.tgz`, version };
}

/** Packages the network chart, which names no image, into `out`. */
export async function packageNetworkChart(
  helm: string,
  version: string,
  out: string,
): Promise<{ file: string; version: string }> {
  await packageFolder(helm, NETWORK_CHART, version, out);
  return { file: `quorum-network-${version}.tgz`, version };
}

async function packageFolder(helm: string, folder: string, version: string, out: string): Promise<void> {
  await run(helm, ['package', folder, '--destination', out, '--version', version, '--app-version', version]);
}
