import type { Agent } from 'node:https';
import type { TLSSocket } from 'node:tls';
import { HSMSIGNERS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { labels, MANAGED_BY, objectNames } from '@quorum-operator/common/base/names.ts';
import { KubeApiError, KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { AccessSource } from '@quorum-operator/common/kube/credentials.ts';
import { CONFIGMAPS, PODS } from '@quorum-operator/common/kube/resources.ts';
import { cleanUpOnSignal } from '../base/cleanup.ts';
import { explain } from '../base/errors.ts';
import { accessOf } from '../base/options.ts';
import { report as reportLine } from '../base/printable.ts';
import { systemCas } from '../base/system-cas.ts';
import {
  type Address,
  connectDirectly,
  failure,
  GatewayAgent,
  handshake,
  isCertificateError,
  serviceUrl,
  type TrustedCas,
  urlConnector,
} from './agent.ts';
import { readCaFile } from './ca-file.ts';
import {
  chooseTarget,
  type RelayPlacement,
  relayPlacements,
  serviceHost,
  type Target,
  type TargetRequest,
} from './choose.ts';
import { checkRouteValues, type RouteValues } from './options.ts';
import { FIND_GATEWAY, READ_CA, RUN_RELAY, requirePermissions } from './permissions.ts';
import { Relay, type RelaySettings } from './relay.ts';

/** A verified TLS path to one gateway. */
export interface Route {
  /** The gateway's origin, `https://HOST:PORT`. It may resolve only in the cluster, so always connect with `agent`. */
  readonly url: string;
  /** For `https.request` and `ws`. It keeps connections alive, and verifies the CA and the server name. */
  readonly agent: Agent;
  /** The HsmSigner or QuorumNode that was named or chosen. */
  readonly signer?: string | undefined;
  readonly node?: string | undefined;
  /** Closes all connections and deletes the relay. Idempotent; never throws. */
  close(): Promise<void>;
}

export interface RouteSettings {
  /** Kind of target to choose if the options name no gateway. `any` prefers a signer. Default: `signer`. */
  readonly needs?: TargetRequest['needs'];
  /** Receives warnings, one line each. Default: standard error. */
  readonly report?: (line: string) => void;
  readonly timing?: RelaySettings['timing'];
}

interface Path {
  readonly url: string;
  connect(ca: TrustedCas): Promise<TLSSocket>;
}

/** Timeout for a direct connection when a relay is available as a fallback. */
const PROBE_MS = 5_000;

/**
 * Opens a route. Without `--url`, it returns only after a TLS handshake has succeeded.
 * @throws Error that names the missing option, permission or `rpc.clients` entry
 */
export async function openRoute(values: RouteValues, settings: RouteSettings = {}): Promise<Route> {
  checkRouteValues(values);
  const route = new OpenRoute(values, settings);
  try {
    return await route.open();
  } catch (error) {
    await route.close();
    throw error;
  }
}

export async function withRoute<T>(
  values: RouteValues,
  use: (route: Route) => Promise<T>,
  settings?: RouteSettings,
): Promise<T> {
  const route = await openRoute(values, settings);
  try {
    return await use(route);
  } finally {
    await route.close();
  }
}

class OpenRoute {
  readonly #values: RouteValues;
  readonly #settings: RouteSettings;
  readonly #access: AccessSource;
  readonly #client: KubeClient;
  #ca: TrustedCas = '';
  #target: Target | undefined;
  #relay: Relay | undefined;
  #agent: Agent | undefined;
  #cancelCleanup: (() => void) | undefined;
  #closing: Promise<void> | undefined;

  constructor(values: RouteValues, settings: RouteSettings) {
    this.#values = values;
    this.#settings = settings;
    this.#access = accessOf(values.kubeconfig, values.context);
    this.#client = new KubeClient(this.#access, { userAgent: 'kubectl-quorum' });
  }

  async open(): Promise<Route> {
    const { url, signer, node, 'tls-server-name': serverName } = this.#values;
    this.#ca = await this.#readCa();
    const path = url === undefined ? await this.#findPath() : { url, connect: urlConnector({ url, serverName }) };
    this.#agent = new GatewayAgent(() => this.#connect(path));
    const target = this.#target;
    const chosen = target && { [target.kind === 'HsmSigner' ? 'signer' : 'node']: target.name };
    return { url: path.url, agent: this.#agent, signer, node, ...chosen, close: () => this.close() };
  }

  close(): Promise<void> {
    this.#closing ??= (async () => {
      this.#agent?.destroy();
      await this.#relay?.close();
      this.#cancelCleanup?.();
      await this.#client.close().catch(() => {});
    })();
    return this.#closing;
  }

  /** A route can outlive its CA, so a certificate error is retried once with a freshly read CA. */
  async #connect(path: Path): Promise<TLSSocket> {
    if (this.#closing) throw failure('the route to the gateway is closed', 'ECANCELED');
    const used = this.#ca;
    try {
      return await path.connect(used);
    } catch (error) {
      if (isCertificateError(error)) this.#ca = await this.#readCa().catch(() => this.#ca);
      if (this.#ca === used) throw error;
      return path.connect(this.#ca);
    }
  }

  /**
   * In a pod, tries a direct connection first, which needs no permissions if the gateway admits the pod. Elsewhere a
   * direct connection is the last resort, for a host with a tunnel into the cluster.
   */
  async #findPath(): Promise<Path> {
    const { node, signer, namespace, 'relay-namespace': relayNamespace, 'tls-server-name': serverName } = this.#values;
    const named = node ?? signer;
    const inPod = process.env.KUBERNETES_SERVICE_HOST !== undefined;
    if (relayNamespace !== undefined || (!inPod && named === undefined)) return this.#relayedPath();
    const url = serviceUrl(serviceHost(named ?? (await this.#findTarget()).name, namespace!));
    const direct = async (): Promise<Path> => {
      (await connectDirectly({ url, serverName }, this.#ca, PROBE_MS)).destroy();
      return directPath({ url, serverName });
    };
    if (!inPod) {
      return this.#relayedPath().catch((error: unknown) =>
        this.#closing ? Promise.reject(error) : direct().catch(() => Promise.reject(error)),
      );
    }
    return direct().catch((first: Error) =>
      this.#relayedPath().catch((error: unknown) => {
        const { message, code } = first.cause as NodeJS.ErrnoException;
        const problem = `${url} cannot be reached from this pod (${message || code}). Check that spec.rpc.clients allows the pod.`;
        throw new Error(`${problem} A relay failed too: ${explain(error)}`, { cause: error });
      }),
    );
  }

  async #relayedPath(): Promise<Path> {
    const failures: unknown[] = [];
    for (const placement of relayPlacements(await this.#findTarget(), this.#values['relay-namespace'])) {
      try {
        return await this.#connectThroughRelay(placement);
      } catch (error) {
        await this.#relay?.close();
        if (this.#closing || isCertificateError(error)) throw error;
        failures.push(error);
      }
    }
    if (failures.length === 1) throw failures[0];
    throw new Error(`no namespace of spec.rpc.clients can run a relay:\n${failures.map(explain).join('\n')}`);
  }

  async #connectThroughRelay(placement: RelayPlacement): Promise<Path> {
    await requirePermissions(this.#client, placement.namespace, RUN_RELAY);
    if (this.#closing) throw new Error('interrupted');
    const { report = reportLine, timing } = this.#settings;
    const { 'relay-image': image, 'tls-server-name': serverName = placement.host } = this.#values;
    const relay = new Relay({ client: this.#client, access: this.#access, placement, image, report, timing });
    this.#relay = relay;
    this.#cancelCleanup ??= cleanUpOnSignal({ run: () => this.close(), handedOver: () => this.#agent !== undefined });
    const connect = async (ca: TrustedCas): Promise<TLSSocket> =>
      handshake(await relay.connect(), ca, serverName).catch((error: NodeJS.ErrnoException) => {
        const source = this.#values['ca-file'] ?? `ConfigMap ${objectNames.organizationCa}`;
        const advice = isCertificateError(error) ? `. The CA is from ${source}.` : '';
        throw failure(`TLS to ${placement.host} failed: ${error.message}${advice}`, error.code, error);
      });
    (await connect(this.#ca)).destroy();
    return { url: serviceUrl(placement.host), connect };
  }

  async #findTarget(): Promise<Target> {
    if (this.#target) return this.#target;
    const { signer, node, 'relay-namespace': relayNamespace } = this.#values;
    const namespace = this.#values.namespace!;
    const labelSelector = `${labels.managedBy}=${MANAGED_BY},${labels.component} in (node,signer)`;
    const [signers, nodes, pods] = await Promise.all([
      this.#client.listAll(HSMSIGNERS, { namespace }),
      this.#client.listAll(QUORUMNODES, { namespace }),
      this.#client.listAll(PODS, { namespace, labelSelector }),
    ]).catch((error: unknown) => this.#refused(error, FIND_GATEWAY));
    const organization = { namespace, signers: signers.items, nodes: nodes.items, pods: pods.items };
    this.#target = chooseTarget(organization, {
      signer,
      node,
      relayNamespace,
      needs: this.#settings.needs ?? 'signer',
    });
    return this.#target;
  }

  async #readCa(): Promise<TrustedCas> {
    const { 'ca-file': file, namespace, url } = this.#values;
    if (file !== undefined) return readCaFile(file);
    if (namespace === undefined) return systemCas();
    const name = objectNames.organizationCa;
    const map = await this.#client
      .get(CONFIGMAPS, { namespace, name })
      .catch((error: unknown) => this.#refused(error, READ_CA, ...(url === undefined ? [FIND_GATEWAY] : [])))
      .catch((cause: unknown) => {
        if (url === undefined) throw cause;
        const advice =
          "With --url, -n reads the CA from the cluster. Omit -n to use the system's CAs, or pass --ca-file FILE";
        throw new Error(`${explain(cause)}\n${advice}`, { cause });
      });
    const ca = map?.data?.['ca.crt'];
    if (ca === undefined)
      throw new Error(
        `namespace ${namespace} has no ConfigMap ${name}. Pass -n with an organization's namespace, or --ca-file FILE`,
      );
    return ca;
  }

  async #refused(error: unknown, ...needed: (typeof READ_CA)[]): Promise<never> {
    if (error instanceof KubeApiError && error.isForbidden)
      await requirePermissions(this.#client, this.#values.namespace!, ...needed);
    throw error;
  }
}

const directPath = (address: Address): Path => ({ url: address.url, connect: (ca) => connectDirectly(address, ca) });
