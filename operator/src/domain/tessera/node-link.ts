import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { PodTemplateSpec } from '@quorum-operator/common/kube/manifests.ts';

export interface TesseraRef {
  readonly name: string;
  readonly namespace: string;
}

export function tesseraOf({ spec, metadata }: QuorumNode): TesseraRef | undefined {
  if (!spec.tesseraRef) return undefined;
  const { name, namespace = metadata.namespace } = spec.tesseraRef;
  return { name, namespace };
}

/** Reads the TesseraNode from geth's arguments. */
export function tesseraInPod(template: PodTemplateSpec | undefined): TesseraRef | undefined {
  const containers = template?.spec?.containers ?? [];
  const args = containers.find(({ name }) => name === 'geth')?.args ?? [];
  const url = args[args.indexOf('--ptm.url') + 1] ?? '';
  const [, name, namespace] = /^https:\/\/([^.]+)\.([^.]+)\.svc:/.exec(url) ?? [];
  return name !== undefined && namespace !== undefined ? { name, namespace } : undefined;
}

export function isSameTessera(one: TesseraRef | undefined, other: TesseraRef | undefined): boolean {
  return one?.name === other?.name && one?.namespace === other?.namespace;
}

/** Name of the node pod's volume with the client certificate for Tessera, which geth reads at startup. */
export const TESSERA_TLS_VOLUME = 'ptm-tls';
