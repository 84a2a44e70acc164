import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { Logger } from 'pino';
import type { OperatorConfig } from '../base/config.ts';
import type { Applier } from '../runtime/apply.ts';
import type { EventRecorder } from '../runtime/events.ts';
import type { Rejections } from '../runtime/rejections.ts';
import type { StatusWriter } from '../runtime/status.ts';
import type { GatewayClient } from './gateway-client/client.ts';
import type { Informers } from './informers.ts';

/** Dependencies of every controller. Controllers use no global state. */
export interface ControllerDeps {
  readonly client: KubeClient;
  readonly applier: Applier;
  readonly status: StatusWriter;
  /** Guards the steps that cannot be undone. See preconditions.ts. */
  readonly preconditions: {
    requireUnchanged(...observed: readonly (Pick<KubeObject, 'kind' | 'metadata'> | undefined)[]): Promise<void>;
  };
  readonly events: EventRecorder;
  readonly log: Logger;
  readonly informers: Informers;
  readonly config: OperatorConfig;
  readonly gateways: GatewayClient;
  /** Collects the current reconcile's rejected writes, for steps that continue after a rejection. */
  readonly rejections?: Rejections;
  now(): Date;
}

export interface ReadClient extends Pick<KubeClient, 'get' | 'list' | 'listAll'> {
  send<T = unknown>(call: Parameters<KubeClient['send']>[0] & { method: 'GET' }): Promise<T>;
}

/** Dependencies of the gather phase, with which it cannot write an object, a status or an event. */
export type ReadDeps<Extra extends 'config' | 'gateways' | 'log' | 'now' = never> = Pick<
  ControllerDeps,
  'informers' | Extra
> & { readonly client: ReadClient };
