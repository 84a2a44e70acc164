import { type GATEWAY, ports, type TESSERA_SIDECAR, uids } from '@quorum-operator/common/base/names.ts';
import type { Container, EnvVar, VolumeMount } from '@quorum-operator/common/kube/manifests.ts';
import { parseQuantity } from '@quorum-operator/common/kube/quantity.ts';
import { REPORT_ERRORS } from '../pod-status/log-error.ts';
import { containerResources, type Environment, type Requirements } from '../sizing/resources.ts';
import { hardenedCommand } from './hardened-command.ts';
import { containerSecurityContext } from './security.ts';

export interface SidecarOptions {
  readonly name: typeof GATEWAY | typeof TESSERA_SIDECAR;
  readonly image: string;
  readonly configFile: string;
  readonly environment: Environment;
  readonly resources: Requirements | undefined;
  readonly hasEmbeddedDatabase?: boolean;
  readonly mounts: readonly VolumeMount[];
  readonly env?: readonly EnvVar[];
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[];
}

const NODE = '/usr/local/bin/node';
const ENTRY = '/app/main.mjs';

/**
 * Builds a native sidecar: an init container with `restartPolicy: Always`, which starts before the main container and
 * stops after it. It has no startup probe, so that neither container waits for the other.
 */
export function sidecarContainer(options: SidecarOptions): Container {
  const workload = options.hasEmbeddedDatabase ? 'embeddedSigner' : 'sidecar';
  const resources = containerResources(workload, options.environment, options.resources);
  return {
    name: options.name,
    image: options.image,
    imagePullPolicy: 'IfNotPresent',
    restartPolicy: 'Always',
    command: hardenedCommand(NODE),
    args: [...heapFlags(resources, options), ENTRY, options.name, '--config', options.configFile],
    ...REPORT_ERRORS,
    env: options.env || undefined,
    securityContext: containerSecurityContext(uids.sidecar),
    resources,
    ports: [
      ...options.ports.map((port) => ({ ...port, protocol: 'TCP' })),
      { name: 'ops', containerPort: ports.ops, protocol: 'TCP' },
      { name: 'probes', containerPort: ports.probes, protocol: 'TCP' },
    ],
    readinessProbe: {
      httpGet: { path: '/readyz', port: ports.probes },
      periodSeconds: 2,
      timeoutSeconds: 5, // a busy host may take seconds to respond, and removing gateways from a Service would not help
      failureThreshold: 3,
    },
    livenessProbe: {
      httpGet: { path: '/livez', port: ports.probes },
      initialDelaySeconds: 10,
      periodSeconds: 10,
      timeoutSeconds: 3,
      failureThreshold: 6,
    },
    volumeMounts: options.mounts,
  };
}

/** The heap limit in the image's NODE_OPTIONS. */
const IMAGE_HEAP_MIB = 192;

/**
 * Gives the heap three eighths of the memory that an embedded database leaves, if that is more than the image's heap. The
 * rest is for buffers, code and the HSM processes. A smaller heap would not hold the gateway's fixed budgets (ADR 0042).
 */
function heapFlags({ limits }: Requirements, { hasEmbeddedDatabase }: SidecarOptions): string[] {
  const limitMib = Number((parseQuantity(limits?.memory) ?? 0n) / parseQuantity('1Mi')!);
  const heapMib = Math.floor(((limitMib - (hasEmbeddedDatabase ? 512 : 0)) * 3) / 8);
  return heapMib > IMAGE_HEAP_MIB ? [`--max-old-space-size=${heapMib}`] : [];
}

/** Runs a subcommand of the sidecar image to completion. */
export function initSidecarContainer(
  options: Pick<SidecarOptions, 'image' | 'configFile' | 'environment' | 'mounts'> & {
    readonly name: string;
    readonly command: string;
  },
): Container {
  return {
    name: options.name,
    image: options.image,
    imagePullPolicy: 'IfNotPresent',
    command: hardenedCommand(NODE),
    args: [ENTRY, options.command, '--config', options.configFile],
    securityContext: containerSecurityContext(uids.sidecar),
    resources: containerResources('init', options.environment),
    volumeMounts: options.mounts,
  };
}
