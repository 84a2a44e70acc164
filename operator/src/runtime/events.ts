import { randomBytes } from 'node:crypto';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { EVENTS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { Logger } from 'pino';
import { EventCorrelator, type Recorded } from './event-correlator.ts';
import { microTime } from './micro-time.ts';

export interface EventNote {
  type: 'Normal' | 'Warning';
  /** CamelCase. Matches the reason in the condition and the log. */
  reason: string;
  /** Truncated to 1 kB. */
  message: string;
  /** Defaults to `Reconcile`. */
  action?: string;
}

export interface EventRecorderOptions {
  /** Qualified name of the reporting controller, such as `example.com/operator`. */
  controller: string;
  /** Pod name of the reporting process. At most 128 characters. */
  instance: string;
  log?: Logger;
  now?: () => Date;
}

/** The API server's limit for an event's note, in bytes. */
const MAX_NOTE = 1024;

/** Maximum queue length. Further events are dropped, because events are only informational. */
const MAX_WAITING = 1000;

/** Records events of events.k8s.io/v1, aggregated and rate-limited as client-go does. Never throws. */
export class EventRecorder {
  readonly #client: KubeClient;
  readonly #options: EventRecorderOptions;
  readonly #correlator: EventCorrelator;
  #waiting = 0;
  #sending: Promise<void> = Promise.resolve();

  constructor(client: KubeClient, options: EventRecorderOptions) {
    this.#client = client;
    this.#options = options;
    this.#correlator = new EventCorrelator(options.now);
  }

  event(object: KubeObject, note: EventNote): void {
    const recorded = this.#correlator.record(object, note);
    if (recorded === undefined || this.#waiting >= MAX_WAITING) {
      return;
    }
    this.#waiting += 1;
    // Send sequentially, so that a repetition can patch the event created before it.
    this.#sending = this.#sending
      .then(() => this.#send(object, note, recorded))
      .catch((error: unknown) => {
        this.#options.log?.debug({ err: error, reason: note.reason }, 'An event could not be recorded');
      })
      .finally(() => {
        this.#waiting -= 1;
      });
  }

  flush(): Promise<void> {
    return this.#sending;
  }

  async #send(object: KubeObject, note: EventNote, recorded: Recorded): Promise<void> {
    const namespace = object.metadata.namespace ?? 'default';
    const time = microTime(recorded.at);
    if (recorded.event.name !== undefined) {
      try {
        // The other fields of an Event are immutable, so a combined event keeps its first message.
        await this.#client.patch(
          EVENTS,
          { namespace, name: recorded.event.name },
          { series: { count: recorded.count, lastObservedTime: time } },
        );
        return;
      } catch {
        // Events expire after about an hour. Create a new one.
      }
    }
    const { apiVersion, kind, metadata } = object;
    const name = `${metadata.name.slice(0, 200)}.${randomBytes(8).toString('hex')}`;
    await this.#client.create(EVENTS, {
      apiVersion: 'events.k8s.io/v1',
      kind: 'Event',
      metadata: { name, namespace },
      eventTime: time,
      type: note.type,
      reason: note.reason,
      action: note.action ?? 'Reconcile',
      note: truncateNote(recorded.message),
      reportingController: this.#options.controller,
      reportingInstance: this.#options.instance.slice(0, 128),
      regarding: {
        apiVersion,
        kind,
        name: metadata.name,
        namespace: metadata.namespace,
        uid: metadata.uid,
        resourceVersion: metadata.resourceVersion,
      },
    });
    recorded.event.name = name;
  }
}

function truncateNote(message: string): string {
  const bytes = Buffer.from(message, 'utf8');
  // Leave room for the ellipsis and for U+FFFD, which replaces a split character. Each takes three bytes.
  return bytes.length <= MAX_NOTE ? message : `${bytes.subarray(0, MAX_NOTE - 6).toString('utf8')}…`;
}
