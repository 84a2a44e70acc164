import { createHash } from 'node:crypto';
import { isIPv6 } from 'node:net';
import { ports } from '@quorum-operator/common/base/names.ts';
import type { Evidence, ReachEvidence, ReachRequest } from '@quorum-operator/common/contracts/evidence.ts';
import type { IssuersStatus } from '@quorum-operator/common/contracts/issuers-file.ts';
import type { ConsensusMethod, ConsensusResponse, NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import type { TesseraStatus } from '@quorum-operator/common/contracts/tessera-status.ts';
import { Agent, request } from 'undici';
import { DoorError } from './errors.ts';

/** Timeout for evidence requests. The gateway's self-tests take seconds on a busy host. */
const EVIDENCE_MS = 15_000;

/** A gateway's address and the identity that it must prove. */
export interface DoorTarget {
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

export interface DoorClientOptions {
  /** Called before each request, so it should cache. New credentials apply from the next request. */
  readonly credentials: () => Promise<ClientCredentials | undefined> | ClientCredentials | undefined;
  /** Timeout to connect, and again to receive the response. Default 3000. */
  readonly timeoutMs?: number;
  /** Maximum response size. Default 4 MiB. */
  readonly maxAnswerBytes?: number;
}

/** Connection pool for one organization's CA bundle and the operator's certificate. Replaced when either changes. */
interface Pool {
  readonly fingerprint: string;
  readonly agent: Agent;
}

/** Mutual TLS client for the ops port of gateways and Tessera sidecars. */
export class DoorClient {
  readonly #options: DoorClientOptions;
  readonly #pools = new Map<string, Pool>();
  readonly #timeoutMs: number;
  readonly #maxAnswerBytes: number;

  constructor(options: DoorClientOptions) {
    this.#options = options;
    this.#timeoutMs = options.timeoutMs ?? 3000;
    this.#maxAnswerBytes = options.maxAnswerBytes ?? 4 * 1024 * 1024;
  }

  /** Reads the node's status. @throws GatewayError */
  async status(target: DoorTarget): Promise<NodeStatus> {
    return this.#json<NodeStatus>(target, 'GET', '/status');
  }

  /** Reads which issuers the gateway has loaded, and which still lack keys. @throws GatewayError */
  async issuers(target: DoorTarget): Promise<IssuersStatus> {
    return this.#json<IssuersStatus>(target, 'GET', '/issuers');
  }

  /** Reads Tessera's status from the Tessera sidecar. @throws GatewayError */
  async managerStatus(target: DoorTarget): Promise<TesseraStatus> {
    return this.#json<TesseraStatus>(target, 'GET', '/status');
  }

  /** Reads the sidecar's checklist evidence, such as the pod's processes. @throws GatewayError */
  async evidence(target: DoorTarget): Promise<Evidence> {
    return this.#json<Evidence>(target, 'GET', '/evidence', undefined, EVIDENCE_MS);
  }

  /** Probes connections from the pod. Takes as long as a dropped connection needs to time out. @throws GatewayError */
  async reach(target: DoorTarget, targets: ReachRequest['targets']): Promise<readonly ReachEvidence[]> {
    return this.#json<readonly ReachEvidence[]>(target, 'POST', '/reach', { targets }, EVIDENCE_MS);
  }

  /** Reads metrics in Prometheus text format. @throws GatewayError */
  async metrics(target: DoorTarget): Promise<string> {
    return this.#call(target, 'GET', '/metrics');
  }

  /**
   * Calls one of the consensus and peer methods that the ops port allows.
   * @returns the JSON-RPC result
   * @throws GatewayError, of kind `rpc` if the node returned an error
   */
  async consensus(target: DoorTarget, method: ConsensusMethod, params: readonly unknown[] = []): Promise<unknown> {
    const answer = await this.#json<ConsensusResponse>(target, 'POST', '/consensus', { method, params });
    if ('error' in answer) {
      throw new DoorError(
        'rpc',
        `${target.servername} answered ${method} with error ${answer.error.code}: ${answer.error.message}`,
      );
    }
    return answer.result;
  }

  /** Closes all connections. */
  async close(): Promise<void> {
    const pools = [...this.#pools.values()];
    this.#pools.clear();
    await Promise.all(pools.map((pool) => pool.agent.close()));
  }

  async #json<T>(
    target: DoorTarget,
    method: 'GET' | 'POST',
    path: string,
    body?: unknown,
    patienceMs?: number,
  ): Promise<T> {
    const text = await this.#call(target, method, path, body, patienceMs);
    try {
      return JSON.parse(text) as T;
    } catch (error) {
      throw new DoorError('answer', `${target.servername}${path} did not return JSON`, { cause: error });
    }
  }

  async #call(
    target: DoorTarget,
    method: 'GET' | 'POST',
    path: string,
    body?: unknown,
    patienceMs = 2 * this.#timeoutMs,
  ): Promise<string> {
    const host = isIPv6(target.address) ? `[${target.address}]` : target.address;
    const port = target.port ?? ports.ops;
    const dispatcher = await this.#agentOf(target);
    let answer: Awaited<ReturnType<typeof request>>;
    let text: string;
    try {
      answer = await request(`https://${host}:${port}${path}`, {
        method,
        dispatcher,
        // undici uses this header as the TLS server name and for certificate verification.
        headers: { host: target.servername, ...(body === undefined ? {} : { 'content-type': 'application/json' }) },
        ...(body === undefined ? {} : { body: JSON.stringify(body) }),
        headersTimeout: Math.max(this.#timeoutMs, patienceMs / 2),
        signal: AbortSignal.timeout(patienceMs),
      });
      text = await answer.body.text();
    } catch (error) {
      throw new DoorError(
        'unreachable',
        `${target.servername} (${host}:${port}) cannot be reached: ${reasonOf(error)}`,
        { cause: error },
      );
    }
    if (answer.statusCode < 200 || answer.statusCode > 299) {
      throw new DoorError('refused', `${target.servername} refused ${method} ${path} with status ${answer.statusCode}`);
    }
    return text;
  }

  async #agentOf(target: DoorTarget): Promise<Agent> {
    const credentials = await this.#options.credentials();
    if (!credentials) {
      throw new DoorError(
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
      maxResponseSize: this.#maxAnswerBytes,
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
