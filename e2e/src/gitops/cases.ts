import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { hibernationVerdict } from '@quorum-operator/operator/domain/hibernation/status.ts';
import { readyFrom, type Verdict } from '@quorum-operator/operator/runtime/conditions.ts';
import type { Kstatus } from '@quorum-operator/tools/chart/kstatus.ts';
import type { Health } from '@quorum-operator/tools/chart/lua.ts';

export type Resource = Consortium | QuorumNode | TesseraNode | HsmSigner;

export interface Case {
  readonly name: string;
  readonly object: object;
  readonly kstatus: Kstatus['status'];
  readonly argo: Health['status'];
  /** Expected part of Argo CD's message. */
  readonly argoMessage: string;
}

const now = new Date('2026-03-01T12:00:00Z');

function resource(change: { metadata?: object; spec?: object; status?: object }): object {
  return {
    apiVersion: 'quorum-operator.io/v1alpha1',
    kind: 'QuorumNode',
    metadata: { name: 'alpha-validator', namespace: 'demo-alpha', generation: 2, ...change.metadata },
    spec: { role: 'Validator', ...change.spec },
    ...(change.status ? { status: change.status } : {}),
  };
}

function written(...verdicts: [generation: number, verdict: Verdict][]): object {
  let status: { conditions?: never[]; observedGeneration?: number } = { observedGeneration: -1 };
  for (const [generation, verdict] of verdicts) {
    status = readyFrom(status, verdict, generation, now) as unknown as typeof status;
  }
  return status;
}

const ready: Verdict = { kind: 'ready', reason: 'Serving', message: 'Validator serves with 3 peers.' };
const starting: Verdict = { kind: 'progressing', reason: 'PodStarting', message: 'Pod alpha-validator-0 is starting.' };
const failing: Verdict = { kind: 'failing', reason: 'ContainerFailing', message: 'container geth: CrashLoopBackOff' };
const lost: Verdict = { kind: 'stalled', reason: 'KeyLost', message: 'Secret alpha-validator-nodekey is gone.' };
const suspended: Verdict = { kind: 'suspended', reason: 'Suspended', message: 'spec.suspend is true' };
const hibernation = (phase: 'Stopping' | 'Stopped'): Verdict =>
  hibernationVerdict({ metadata: { name: 'demo' }, status: { hibernation: { phase, since: '' } } } as Consortium);

/** The operator's own `readyFrom` computes the status of each case. */
export const cases: readonly Case[] = [
  {
    name: 'new, with the default status of the CRD',
    object: resource({ status: { observedGeneration: -1 } }),
    kstatus: 'InProgress',
    argo: 'Progressing',
    argoMessage: 'not seen',
  },
  {
    name: 'starting',
    object: resource({ status: written([2, starting]) }),
    kstatus: 'InProgress',
    argo: 'Progressing',
    argoMessage: 'PodStarting: Pod alpha-validator-0',
  },
  {
    name: 'failing and being retried',
    object: resource({ status: written([2, failing]) }),
    kstatus: 'InProgress',
    argo: 'Progressing',
    argoMessage: 'ContainerFailing',
  },
  {
    name: 'ready',
    object: resource({ status: written([2, starting], [2, ready]) }),
    kstatus: 'Current',
    argo: 'Healthy',
    argoMessage: 'Serving: Validator serves',
  },
  {
    name: 'ready before its spec changed',
    object: resource({ status: written([1, ready]) }),
    kstatus: 'InProgress',
    argo: 'Progressing',
    argoMessage: 'Serving',
  },
  {
    name: 'ready, then changed and progressing',
    object: resource({ status: written([1, ready], [2, starting]) }),
    kstatus: 'InProgress',
    argo: 'Progressing',
    argoMessage: 'PodStarting',
  },
  {
    name: 'no longer ready at the same generation',
    object: resource({ status: written([2, ready], [2, starting]) }),
    kstatus: 'InProgress',
    argo: 'Progressing',
    argoMessage: 'PodStarting',
  },
  {
    name: 'stalled',
    object: resource({ status: written([2, starting], [2, lost]) }),
    kstatus: 'Failed',
    argo: 'Degraded',
    argoMessage: 'KeyLost: Secret alpha-validator-nodekey is gone.',
  },
  {
    name: 'stalled before its spec changed',
    object: resource({ status: written([1, lost]) }),
    kstatus: 'InProgress',
    argo: 'Progressing',
    argoMessage: 'KeyLost',
  },
  {
    name: 'progressing after a stall was resolved',
    object: resource({ status: written([2, lost], [2, starting]) }),
    kstatus: 'InProgress',
    argo: 'Progressing',
    argoMessage: 'PodStarting',
  },
  {
    name: 'suspended',
    object: resource({ spec: { suspend: true }, status: written([1, ready], [2, suspended]) }),
    kstatus: 'InProgress',
    argo: 'Suspended',
    argoMessage: 'spec.suspend',
  },
  {
    name: 'hibernated',
    object: resource({ status: written([1, ready], [2, hibernation('Stopped')]) }),
    kstatus: 'Current',
    argo: 'Healthy',
    argoMessage: 'Hibernated',
  },
  {
    name: 'stopping for a hibernation',
    object: resource({ status: written([1, ready], [2, hibernation('Stopping')]) }),
    kstatus: 'InProgress',
    argo: 'Progressing',
    argoMessage: 'Hibernating',
  },
  {
    name: 'being deleted',
    object: resource({
      metadata: { deletionTimestamp: '2026-03-01T12:00:00Z', finalizers: ['example.com/hold'] },
      status: written([2, ready]),
    }),
    kstatus: 'Terminating',
    argo: 'Progressing',
    argoMessage: 'deleted',
  },
];
