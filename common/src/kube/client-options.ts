import type { KubeMetrics } from './metrics.ts';
import type { Method } from './transport.ts';
import type { KubeObject } from './types.ts';

export interface RequestOptions {
  signal?: AbortSignal;
  /** Timeout per attempt. Defaults to 15 s. */
  timeoutMs?: number;
}

export interface ListOptions extends RequestOptions {
  namespace?: string;
  labelSelector?: string;
  fieldSelector?: string;
  /** Page size. Pass the response's `metadata.continue` to get the next page. */
  limit?: number;
  continue?: string;
  resourceVersion?: string;
}

export interface WatchOptions {
  namespace?: string;
  labelSelector?: string;
  fieldSelector?: string;
  resourceVersion: string;
  /** The server ends the watch after this time. */
  timeoutSeconds: number;
  /** Closes the watch when no data arrives for this long. Unlimited by default. */
  idleMs?: number;
  signal?: AbortSignal;
}

export interface WatchEvent<T extends KubeObject = KubeObject> {
  type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK';
  object: T;
}

export interface ApplyOptions extends RequestOptions {
  fieldManager: string;
  /** Takes ownership of conflicting fields. Defaults to true. */
  force?: boolean;
  dryRun?: boolean;
}

export interface CreateOptions extends RequestOptions {
  fieldManager?: string;
  dryRun?: boolean;
}

export interface DeleteOptions extends RequestOptions {
  /** Precondition: the deletion fails with 409 if the object was replaced by another of the same name. */
  uid?: string;
  propagationPolicy?: 'Background' | 'Foreground' | 'Orphan';
  gracePeriodSeconds?: number;
}

/** Runs a write only while this process may write. The write gets a signal that also aborts when that ends. */
export type Fence = <T>(signal: AbortSignal, write: (signal: AbortSignal) => Promise<T>) => Promise<T>;

export interface ClientOptions {
  /** Guards every request but GET. The time that a request waits counts against its timeout. */
  fence?: Fence | undefined;
  metrics?: KubeMetrics;
  /** Connection pool size for requests other than watches. Defaults to 16. */
  connections?: number;
  userAgent?: string;
}

export type JsonPatch = readonly { op: 'add' | 'remove' | 'replace' | 'test'; path: string; value?: unknown }[];

export interface Call extends RequestOptions {
  method: Method;
  path: string;
  query?: Record<string, string | number | boolean | undefined>;
  body?: unknown;
  contentType?: string;
  /** Defaults to `application/json`. */
  accept?: string;
}
