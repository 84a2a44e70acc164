import type { GatewayConfig, SignerConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { Logger } from 'pino';
import { Counter } from 'prom-client';
import type { AccountHsm } from '../../adapters/hsm/types.ts';
import type { Store } from '../../adapters/store/store.ts';
import type { Metrics } from '../../base/metrics.ts';
import type { RestRoute } from '../../base/rest-route.ts';
import type { AuditLog } from '../audit/log.ts';
import { Access } from './access.ts';
import { Organization, type OrganizationParts } from './organization.ts';
import { guardRoute } from './route-guard.ts';
import type { CredentialServices } from './routes.ts';
import { Sessions } from './sessions.ts';
import { pinMemoryKey } from './shared-pin-memory.ts';
import { StoredDisabledUsers } from './stored-disabled-users.ts';
import { TokenReplacement } from './token-replacement.ts';
import { Users } from './users.ts';

export interface Credentials {
  readonly access: Access;
  readonly disabled: StoredDisabledUsers;
  readonly services: CredentialServices;
  guard(route: RestRoute): RestRoute;
  /** Drops the cached grants that were revoked, and reads the disabled users again. */
  refresh(): Promise<unknown>;
  stop(): void;
}

export interface CredentialParts extends Pick<OrganizationParts, 'onEntry'> {
  node: GatewayConfig['node'];
  signer: SignerConfig;
  store: Store;
  /** The same database, also while it is closed or waits for the chain. Default: `store`. */
  readStore?: Store | undefined;
  hsm: AccountHsm;
  audit: AuditLog;
  metrics: Metrics;
  log: Logger;
}

export function openCredentials(parts: CredentialParts): Credentials {
  const { node, signer, store, hsm, audit, metrics, log, onEntry } = parts;
  const wrong = new Counter({
    name: 'quorum_signer_wrong_passwords_total',
    help: 'Password attempts that failed.',
    registers: [metrics.registry],
  });
  const replacement =
    signer.replacements && new TokenReplacement({ organization: node.organization, signer, store, hsm, audit, log });
  replacement?.start();
  const organization = new Organization({
    organization: node.organization,
    node: node.name,
    tokenLabel: signer.hsm.tokenLabel,
    onEntry,
    store,
    hsm,
    replacement,
    audit,
    log,
    fingerprintKey: pinMemoryKey(signer.database),
    onWrongPassword: () => wrong.inc(),
  });
  const access = new Access(organization);
  const sessions = new Sessions(organization, access, signer.sessions);
  const disabled = new StoredDisabledUsers(parts.readStore ?? store, node.organization);
  const users = new Users(organization, access, () => disabled.refresh());
  metrics.gauge(
    'quorum_signer_open_grants',
    'Sessions and passwords that are currently unlocked on this gateway.',
    () => access.size,
  );
  access.start();
  disabled.start();
  return {
    access,
    disabled,
    guard: (route) => guardRoute(route, organization, disabled),
    services: { organization, users, sessions },
    refresh: () => Promise.all([access.check(), disabled.refresh()]),
    stop() {
      access.stop();
      disabled.stop();
    },
  };
}
