import { isDeepStrictEqual } from 'node:util';
import { GATEWAY } from '@quorum-operator/common/base/names.ts';
import { containersOf } from '@quorum-operator/operator/domain/tessera/pod-state.ts';
import { differingPaths } from '../differences.ts';
import { listed } from '../effect.ts';
import type { Workload } from '../model/workloads.ts';

const CONTAINER_FIELDS: Readonly<Record<string, string>> = {
  command: 'command line',
  args: 'command line',
  env: 'environment',
  volumeMounts: 'mounts',
};

/** Names what differs between two pod templates. The result is empty exactly if they are equal. */
export function restartCauses(before: Workload, after: Workload): string[] {
  const [one, other] = [before, after].map(({ template }) => JSON.parse(JSON.stringify(template)));
  if (isDeepStrictEqual(one, other)) return [];
  const files = differingPaths(before.configuration?.files, after.configuration?.files);
  const settings = [...new Set(files.map(([file, ...path]) => path.slice(0, 2).join('.').split('.[')[0] || file!))];
  const configuration = after.kind === 'tessera' ? "Tessera's configuration" : "the gateway's configuration";
  const causes = differingPaths(one, other).flatMap((path) => causeOf(path, after) ?? []);
  const all = [...new Set(causes), ...(settings.length > 0 ? [`${configuration} (${listed(settings, 4)})`] : [])];
  return all.length > 0 ? all : ['the volumes'];
}

/** Returns undefined for a volume, which follows from another cause. */
function causeOf([part, field, key = '', setting]: readonly string[], { template }: Workload): string | undefined {
  if (part === 'metadata') return key.endsWith('/genesis-sha256') ? 'the chain configuration' : `the pod's ${field}`;
  if (field === 'volumes') return undefined;
  if (field !== 'containers' && field !== 'initContainers') return `the pod's ${field}`;
  const name = key.slice(1, -1);
  if (setting === undefined) return "the pod's containers";
  if (setting === 'image') return `the image (${containersOf(template.spec).find((one) => one.name === name)?.image})`;
  return `the ${CONTAINER_FIELDS[setting] ?? setting} of ${name === GATEWAY ? 'the gateway' : name}`;
}
