import { createHash } from 'node:crypto';
import { isIPv6 } from 'node:net';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { ports } from '@quorum-operator/common/base/names.ts';
import {
  type Evidence,
  evidenceSchema,
  type ReachEvidence,
  type ReachRequest,
  reachEvidenceSchema,
} from '@quorum-operator/common/contracts/evidence.ts';
import { type IssuersStatus, issuersStatusSchema } from '@quorum-operator/common/contracts/issuers-file.ts';
import {
  type ConsensusMethod,
  consensusResponseSchema,
  type NodeStatus,
  nodeStatusSchema,
} from '@quorum-operator/common/contracts/status.ts';
import { type TesseraStatus, tesseraStatusSchema } from '@quorum-operator/common/contracts/tessera-status.ts';
import type { Fence } from '@quorum-operator/common/kube/client.ts';
import { Agent, request } from 'undici';
import type { z } from 'zod';
import { GatewayError } from './errors.ts';

/** Timeout for evidence requests. The gateway's self-tests take seconds on a busy host. */
const EVIDENCE_MS = 15_000;

/** The methods that change a node's peers or votes. */
const WRITES = new Set<ConsensusMethod>(['admin_addPeer', 'admin_removePeer', 'istanbul_discard', 'istanbul_propose']);

export interface GatewayTarget {
  /** The pod's IP address. A Service would hide pods that are not ready. */
  readonly address: string;
  /** Name that the certificate must contain: `<node>.<namespace>.svc`. */
  readonly servername: string;
  /** CA certificates of the gateway's organization, PEM. Other organizations' certificates are refused. */
  readonly caBundle: string;
  /** Default 9443. */
  readonly port?: number;
}

/** Client certificate and key of the operator, PEM. */
export interface ClientCredentials {
  readonly certificate: string;
  readonly key: string;
}

export interface GatewayClientOptions {
  /** Called before each request, so it should cache. New credentials apply from the next request. */
  readonly credentials: () => Promise<ClientCredentials | undefined> | ClientCredentials | undefined;
  /** Guards the calls that change a node. */
  readonly fence?: Fence | undefined;
  /** Timeout to connect, and again to receive the response. Default 3000. */
  readonly timeoutMs?: number;
  /** Maximum response size. Default 4 MiB. */
  readonly maxResponseBytes?: number;
}

interface SendOptions {
  readonly body?: unknown;
  readonly deadlineMs?: number;
  readonly isWrite?: boolean;
}

/** Connection pool for one organization's CA bundle and the operator's certificate. Replaced when either changes. */
interface Pool {
  readonly fingerprint: string;
  readonly agent: Agent;
}

/** Mutual TLS client for the ops port of gateways and Tessera sidecars. Failed requests throw GatewayError. */
export class GatewayClient {
  readonly #options: GatewayClientOptions;
  readonly #pools = new Map<string, Pool>();
  readonly #timeoutMs: number;
  readonly #maxResponseBytes: number;

  constructor(options: GatewayClientOptions) {
    this.#options = options;
    this.#timeoutMs = options.timeoutMs ?? 3000;
    this.#maxResponseBytes = options.maxResponseBytes ?? 4 * 1024 * 1024;
  }

  async status(target: GatewayTarget): Promise<NodeStatus> {
    return this.#json(nodeStatusSchema, target, 'GET', '/status');
  }

  async issuers(target: GatewayTarget): Promise<IssuersStatus> {
    return this.#json(issuersStatusSchema, target, 'GET', '/issuers');
  }

  async tesseraStatus(target: GatewayTarget): Promise<TesseraStatus> {
    return this.#json(tesseraStatusSchema, target, 'GET', '/status');
  }

  async evidence(target: GatewayTarget): Promise<Evidence> {
    return this.#json(evidenceSchema, target, 'GET', '/evidence', { deadlineMs: EVIDENCE_MS });
  }

  /** Probes connections from the pod. Takes as long as a dropped connection needs to time out. */
  async reach(target: GatewayTarget, targets: ReachRequest['targets']): Promise<readonly ReachEvidence[]> {
    return this.#json(reachEvidenceSchema.array(), target, 'POST', '/reach', {
      body: { targets },
      deadlineMs: EVIDENCE_MS,
    });
  }

  /** Prometheus text format. */
  async metrics(target: GatewayTarget): Promise<string> {
    return this.send(target, 'GET', '/metrics');
  }

  /** Returns the JSON-RPC result. An error from the node becomes a GatewayError of kind `rpc`. */
  async consensus(target: GatewayTarget, method: ConsensusMethod, params: readonly unknown[] = []): Promise<unknown> {
    const options = { body: { method, params }, isWrite: WRITES.has(method) };
    const response = await this.#json(consensusResponseSchema, target, 'POST', '/consensus', options);
    if ('error' in response) {
      throw new GatewayError(
        'rpc',
        `${target.servername} answered ${method} with error ${response.error.code}: ${response.error.message}`,
      );
    }
    return response.result;
  }

  async close(): Promise<void> {
    const pools = [...this.#pools.values()];
    this.#pools.clear();
    await Promise.all(pools.map((pool) => pool.agent.close()));
  }

  /** The one place that copes with a sidecar of another release: its response either fits the schema or is refused. */
  async #json<T>(
    schema: z.ZodType<T>,
    target: GatewayTarget,
    method: 'GET' | 'POST',
    path: string,
    options?: SendOptions,
  ): Promise<T> {
    const text = await this.send(target, method, path, options);
    const parsed = schema.safeParse(parseJson(text));
    if (parsed.success) return parsed.data;
    // Values are left out: they change with each response, and would rewrite the conditions that quote the message.
    const field = parsed.error.issues[0]?.path.join('.').slice(0, 100);
    throw new GatewayError(
      'answer',
      `${target.servername}${path} returned a response that the operator cannot read${field ? ` (field ${field})` : ''}. The pod needs the sidecar image of the operator's release, which the Helm value images.sidecar sets`,
    );
  }

  /** Returns the body of a 2xx response. */
  protected async send(
    target: GatewayTarget,
    method: 'GET' | 'POST',
    path: string,
    { body, deadlineMs = 2 * this.#timeoutMs, isWrite = false }: SendOptions = {},
  ): Promise<string> {
    const host = isIPv6(target.address) ? `[${target.address}]` : target.address;
    const port = target.port ?? ports.ops;
    const dispatcher = await this.#agentOf(target);
    let response: Awaited<ReturnType<typeof request>>;
    let text: string;
    const send = (signal: AbortSignal): ReturnType<typeof request> =>
      request(`https://${host}:${port}${path}`, {
        method,
        dispatcher,
        // undici uses this header as the TLS server name and for certificate verification.
        headers: { host: target.servername, ...(body === undefined ? {} : { 'content-type': 'application/json' }) },
        ...(body === undefined ? {} : { body: JSON.stringify(body) }),
        headersTimeout: Math.max(this.#timeoutMs, deadlineMs / 2),
        signal,
      });
    const { fence } = this.#options;
    const limit = AbortSignal.timeout(deadlineMs);
    try {
      response = await (fence && isWrite ? fence(limit, send) : send(limit));
      text = await response.body.text();
    } catch (error) {
      throw new GatewayError(
        'unreachable',
        `${target.servername} (${host}:${port}) cannot be reached: ${reasonOf(error)}`,
        { cause: error },
      );
    }
    if (response.statusCode < 200 || response.statusCode > 299) {
      throw new GatewayError(
        'refused',
        `${target.servername} refused ${method} ${path} with status ${response.statusCode}`,
      );
    }
    return text;
  }

  async #agentOf(target: GatewayTarget): Promise<Agent> {
    const credentials = await this.#options.credentials();
    if (!credentials) {
      throw new GatewayError(
        'credentials',
        "the operator's client certificate does not exist yet (the Consortium controller creates it)",
      );
    }
    // One pool per organization, so that a connection is reused only under the CA that verified it.
    const organization = sha256(target.caBundle);
    const fingerprint = sha256(`${organization} ${credentials.certificate}`);
    const known = this.#pools.get(organization);
    if (known?.fingerprint === fingerprint) return known.agent;
    const agent = new Agent({
      connections: 4,
      keepAliveTimeout: 40_000,
      headersTimeout: this.#timeoutMs,
      bodyTimeout: this.#timeoutMs,
      maxResponseSize: this.#maxResponseBytes,
      connect: {
        ca: target.caBundle,
        cert: credentials.certificate,
        key: credentials.key,
        minVersion: 'TLSv1.2',
        timeout: this.#timeoutMs,
      },
    });
    this.#pools.set(organization, { fingerprint, agent });
    // Requests in flight finish on the old connections.
    if (known) void known.agent.close().catch(() => undefined);
    return agent;
  }
}

function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const code = (error as NodeJS.ErrnoException).code;
  // A DOMException, such as a timeout, has a numeric code that means nothing to a reader.
  return typeof code === 'string' ? `${code} ${error.message}` : error.message;
}
