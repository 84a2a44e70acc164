import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { Logger } from 'pino';
import type { OperatorConfig } from '../base/config.ts';
import type { Applier } from '../runtime/apply.ts';
import type { EventRecorder } from '../runtime/events.ts';
import type { Rejections } from '../runtime/rejections.ts';
import type { StatusWriter } from '../runtime/status.ts';
import type { DoorClient } from './gateway-client/client.ts';
import type { Informers } from './informers.ts';

/** What every controller is given; nothing is reached through a module's global state. */
export interface ControllerDeps {
  readonly client: KubeClient;
  readonly applier: Applier;
  readonly status: StatusWriter;
  readonly events: EventRecorder;
  readonly log: Logger;
  readonly informers: Informers;
  readonly config: OperatorConfig;
  readonly doors: DoorClient;
  /** Of the reconcile under way, for steps that go on after a rejection. */
  readonly rejections?: Rejections;
  now(): Date;
}
