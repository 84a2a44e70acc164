/** Exports the state of resources and their pods as metrics, so that alerts and dashboards need no other exporter. */

import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { isHibernating } from '@quorum-operator/common/api/hibernation.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { Gauge, type Registry } from 'prom-client';
import { freshBlockLimit } from '../consensus/block-age.ts';
import { timingInForce } from '../consensus/timing-in-force.ts';
import { attestationEnds } from '../directory/attestations.ts';

type CustomResource = Consortium | QuorumNode | TesseraNode | HsmSigner | QuorumBackup;

export interface ResourceSources {
  resources(): readonly CustomResource[];
  pods(): readonly Pod[];
}

const value = { True: 1, False: 0, Unknown: -1 } as const;

export function resourceMetrics(registry: Registry, { resources, pods }: ResourceSources): void {
  const registers = [registry];
  const consortiums = () => resources().filter((resource) => resource.kind === 'Consortium');
  const condition: Gauge = new Gauge({
    name: 'quorum_condition',
    help: 'Conditions of resources: 1 True, 0 False, -1 Unknown.',
    labelNames: ['kind', 'namespace', 'name', 'consortium', 'organization', 'type', 'reason'],
    registers,
    collect: () => {
      condition.reset();
      for (const resource of resources()) {
        for (const { type, status, reason } of resource.status?.conditions ?? []) {
          condition.set({ ...resourceLabels(resource), type, reason: reason ?? '' }, value[status] ?? -1);
        }
      }
    },
  });
  const attestation: Gauge = new Gauge({
    name: 'quorum_attestation_not_after_seconds',
    help: 'Unix time at which an attestation or a document of a Consortium expires.',
    labelNames: ['consortium', 'control', 'subject'],
    registers,
    collect: () => {
      attestation.reset();
      for (const { metadata, spec } of consortiums()) {
        for (const { control, subject, end } of attestationEnds(spec)) {
          attestation.set({ consortium: metadata.name, control, subject }, end.getTime() / 1000);
        }
      }
    },
  });
  const timeout: Gauge = new Gauge({
    name: 'quorum_consortium_request_timeout_seconds',
    help: 'Time that a validator waits for a block before it requests a round change.',
    labelNames: ['consortium'],
    registers,
    collect: () => {
      timeout.reset();
      for (const consortium of consortiums())
        timeout.set({ consortium: consortium.metadata.name }, timingInForce(consortium).requestTimeoutSeconds);
    },
  });
  const fresh: Gauge = new Gauge({
    name: 'quorum_consortium_fresh_block_seconds',
    help: 'Maximum age of the last block before the chain is considered halted.',
    labelNames: ['consortium'],
    registers,
    collect: () => {
      fresh.reset();
      for (const consortium of consortiums())
        fresh.set({ consortium: consortium.metadata.name }, freshBlockLimit(consortium));
    },
  });
  const hibernated: Gauge = new Gauge({
    name: 'quorum_consortium_hibernated',
    help: 'Present, with the value 1, from the start of a hibernation until the network wakes.',
    labelNames: ['consortium'],
    registers,
    collect: () => {
      hibernated.reset();
      for (const { metadata } of consortiums().filter(isHibernating)) hibernated.set({ consortium: metadata.name }, 1);
    },
  });
  const failed: Gauge = new Gauge({
    name: 'quorum_container_failed_timestamp_seconds',
    help: 'Unix time at which a container last exited with a non-zero code.',
    labelNames: ['consortium', 'organization', 'namespace', 'node', 'container', 'exit_code'],
    registers,
    collect: () => {
      failed.reset();
      for (const pod of pods()) {
        for (const { container, exitCode, seconds } of failures(pod)) {
          const podLabels = pod.metadata.labels ?? {};
          failed.set(
            {
              consortium: podLabels[labels.consortium] ?? '',
              organization: podLabels[labels.organization] ?? '',
              namespace: pod.metadata.namespace,
              node: podLabels[labels.instance] ?? pod.metadata.name,
              container,
              exit_code: String(exitCode),
            },
            seconds,
          );
        }
      }
    },
  });
}

function resourceLabels(resource: CustomResource): Record<string, string> {
  const { kind, metadata } = resource;
  const member = resource.kind === 'Consortium' ? undefined : resource.spec;
  return {
    kind,
    namespace: metadata.namespace ?? '',
    name: metadata.name,
    consortium: member?.consortiumRef.name ?? metadata.name,
    organization: member?.organization ?? '',
  };
}

/** A program that does not handle SIGTERM exits with 143, but geth handles it and exits with 0. */
function failures({ status }: Pod): { container: string; exitCode: number; seconds: number }[] {
  const all = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])];
  return all.flatMap(({ name, state, lastState }) => {
    const ended = state?.terminated ?? lastState?.terminated;
    if (ended === undefined || ended === null || ended.exitCode === 0) return [];
    const seconds = Date.parse(ended.finishedAt ?? '') / 1000;
    return Number.isFinite(seconds) ? [{ container: name, exitCode: ended.exitCode, seconds }] : [];
  });
}
