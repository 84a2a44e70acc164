import {
  CHECKLISTREPORTS,
  CONSORTIUMS,
  HSMSIGNERS,
  QUORUMBACKUPS,
  QUORUMNODES,
  TESSERANODES,
} from '@quorum-operator/common/api/resources.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { NODES, PODS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { stringify } from 'yaml';
import { version } from '../base/version.ts';
import { containersOf, type Source, sourceOf } from '../cluster/containers.ts';
import type { Freshness } from '../cluster/freshness.ts';
import type { LogStreams, StreamOptions } from '../cluster/log-streams.ts';
import { renderStatus } from '../status/report.ts';
import type { Collector } from './collect.ts';
import { redactObject } from './redact-object.ts';
import type { Redactor } from './redact-text.ts';

const LOGS_AT_ONCE = 8;
/** Limit for one log, so that an unreachable kubelet does not hold up the bundle. */
const LOG_TIMEOUT_MS = 60_000;

export interface BundleParts {
  readonly collector: Collector;
  readonly redactor: Redactor;
  readonly streams: Pick<LogStreams, 'lines'>;
  readonly logOptions: StreamOptions;
  readonly kubernetes: unknown;
  readonly freshness: Freshness;
  readonly namespaces: readonly string[];
  readonly secretsChecked: boolean;
  readonly now: Date;
}

export type BundleFile = readonly [path: string, text: string];

/** Yields the files of a bundle. Each has passed through the redactor. */
export async function* bundleFiles(parts: BundleParts): AsyncGenerator<BundleFile> {
  const { collector, redactor, now, secretsChecked } = parts;
  const json = (value: unknown): string => `${JSON.stringify(redactObject(value, redactor), null, 2)}\n`;
  const status = await collector.attempt('status.txt', async () => statusOf(parts));
  if (status !== undefined) yield ['status.txt', redactor.redact(status)];
  yield ['versions.json', json(versionsOf(parts))];
  for (const [path, items] of byFile(collector.objects)) {
    yield [path, stringify(redactObject({ apiVersion: 'v1', kind: 'List', items }, redactor), { lineWidth: 0 })];
  }
  const redactedLogs: string[] = [];
  const logs = collector.of(PODS).flatMap(logsOf);
  for (let start = 0; start < logs.length; start += LOGS_AT_ONCE) {
    const batch = logs.slice(start, start + LOGS_AT_ONCE).map((log) => readLog(parts, log));
    for (const [path, text] of await Promise.all(batch)) {
      const redacted = redactor.redact(text);
      if (redacted !== text) redactedLogs.push(path);
      if (text !== '') yield [path, redacted];
    }
  }
  yield ['bundle.json', json({ time: now.toISOString(), secretsChecked, redactedLogs, omitted: collector.omitted })];
}

function statusOf({ collector, now, freshness, namespaces }: BundleParts): string {
  const state = {
    consortiums: collector.of(CONSORTIUMS),
    quorumNodes: collector.of(QUORUMNODES),
    tesseraNodes: collector.of(TESSERANODES),
    hsmSigners: collector.of(HSMSIGNERS),
    quorumBackups: collector.of(QUORUMBACKUPS),
    missing: [],
  };
  const checklists = new Map(collector.of(CHECKLISTREPORTS).map((report) => [report.metadata.name, report]));
  return renderStatus(state, now, checklists, freshness, namespaces);
}

function versionsOf({ collector, kubernetes }: BundleParts): object {
  const containers = collector.of(PODS).flatMap(({ metadata, spec, status }) =>
    [...(spec.initContainers ?? []), ...spec.containers].map(({ name, image }) => ({
      container: `${metadata.namespace}/${metadata.name}/${name}`,
      image,
      imageID: statusesOf({ status }).find((each) => each.name === name)?.imageID,
    })),
  );
  const nodes = collector.of(NODES).map(({ metadata, status }) => {
    const { kubeletVersion, containerRuntimeVersion, kernelVersion, osImage, architecture } = status?.nodeInfo ?? {};
    return { name: metadata.name, kubeletVersion, containerRuntimeVersion, kernelVersion, osImage, architecture };
  });
  return { plugin: version(), kubernetes, nodes, containers };
}

function byFile(objects: readonly KubeObject[]): Map<string, KubeObject[]> {
  const files = new Map<string, KubeObject[]>();
  for (const object of objects) {
    const folder = object.metadata.namespace ?? '_cluster';
    const path = object.kind === 'Event' ? `events/${folder}.yaml` : `resources/${folder}/${object.kind}.yaml`;
    if (!files.has(path)) files.set(path, []);
    files.get(path)!.push(object);
  }
  return files;
}

function statusesOf({ status }: Pick<Pod, 'status'>): NonNullable<NonNullable<Pod['status']>['containerStatuses']> {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
}

interface Log {
  readonly source: Source;
  readonly previous: boolean;
}

/** For a container that waits after a crash, the current log is that of the crashed instance. */
function logsOf(pod: Pod): Log[] {
  return containersOf(pod).flatMap((container) => {
    const { state, lastState } = statusesOf(pod).find(({ name }) => name === container)!;
    const hasPrevious = lastState?.terminated !== undefined && state?.waiting === undefined;
    return (hasPrevious ? [true, false] : [false]).map((previous) => ({ source: sourceOf(pod, container), previous }));
  });
}

/** Keeps the lines that arrived before an error. */
async function readLog(
  { collector, streams, logOptions }: BundleParts,
  { source, previous }: Log,
): Promise<BundleFile> {
  const path = `logs/${source.namespace}/${source.pod}/${source.container}${previous ? '.previous' : ''}.log`;
  const options = { ...logOptions, previous, signal: AbortSignal.timeout(LOG_TIMEOUT_MS) };
  let text = '';
  await collector.attempt(path, async () => {
    for await (const line of streams.lines(source, options)) text += `${line}\n`;
  });
  return [path, text];
}
