/** The organizations that this node serves, and their connections (ADR 0075). No TLS context contains their CAs. */
import type { Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { TENANT_LIMITS } from '@quorum-operator/common/api/tenancy.ts';
import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { TENANTS_FILE, type TenantsFile, tenantsFileSchema } from '@quorum-operator/common/contracts/tenants.ts';
import type { Logger } from 'pino';
import { type PolledFile, pollJsonFile } from '../../base/polled-file.ts';

export class Tenants {
  limits: TenantsFile['limits'] = TENANT_LIMITS;
  /** PEM bundles by organization. */
  cas: ReadonlyMap<string, string> = new Map();
  readonly #connections = new Map<Socket, { tenant: string; isTrusted(): boolean }>();
  readonly #file: PolledFile | undefined;

  constructor({ doorsFile, upstream, tessera }: GatewayConfig, log: Logger, pollMs?: number) {
    // The file can be newer than the pod. A pod with Tessera would answer from its private state.
    if (doorsFile === undefined || upstream === null || tessera !== undefined) return;
    const file = join(dirname(doorsFile), TENANTS_FILE);
    this.#file = pollJsonFile(
      file,
      tenantsFileSchema,
      (content) => {
        this.#load(content);
        log.info({ tenants: [...this.cas.keys()] }, 'loaded the list of tenants');
      },
      (error) => log.error({ err: error, file }, 'failed to load the list of tenants; keeping the previous list'),
      pollMs,
      JSON.stringify({ tenants: [] }),
    );
  }

  #load({ tenants, limits }: TenantsFile): void {
    const before = this.cas;
    this.cas = new Map(tenants.map(({ organization, ca }) => [organization, ca]));
    this.limits = limits;
    for (const [socket, { tenant, isTrusted }] of this.#connections)
      if (this.cas.get(tenant) !== before.get(tenant) && !isTrusted()) socket.destroy();
  }

  /** Closes the connection when its tenant, or the CA of its certificate, is removed. */
  follow(socket: Socket, tenant: string, isTrusted: () => boolean): void {
    if (socket.destroyed) return;
    this.#connections.set(socket, { tenant, isTrusted });
    socket.once('close', () => this.#connections.delete(socket));
  }

  close(): void {
    this.#file?.close();
  }
}
