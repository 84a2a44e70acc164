/** A signing gateway runs one HSM process per token. */
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { SignerConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { Logger } from 'pino';
import { type HsmRecords, type HsmTuning, startHsm } from '../adapters/hsm/client.ts';
import { GoodPin } from '../adapters/hsm/good-pin.ts';
import type { TestEntry } from '../adapters/hsm/test-digests.ts';
import type { AccountHsm, HsmClient, HsmOptions, ServiceHsm } from '../adapters/hsm/types.ts';
import type { Store } from '../adapters/store/store.ts';
import type { Metrics } from '../base/metrics.ts';
import { healthCheckKeyIds } from '../features/accounts/imported.ts';
import { type CheckpointKey, serviceCheckpointKey } from '../features/audit/checkpoints.ts';
import type { AuditLog } from '../features/audit/log.ts';
import { beginSelfTest } from '../features/audit/self-test.ts';
import { pinMemoryKey, SharedPinMemory } from '../features/users/shared-pin-memory.ts';

/** Time for which a starting gateway does not retry a service PIN that the token has refused. */
const SERVICE_PIN_SECONDS = 3_600;

/** Health-check signatures covered by one audit entry. Lasts two hours on an otherwise idle token. */
const HEALTH_CHECKS = 240;

const LOGIN_ERRORS = new Set(['PIN_INCORRECT', 'PIN_LOCKED', 'PIN_UNREADABLE', 'TOKEN_NOT_FOUND', 'MODULE_NOT_LOADED']);

export interface HsmOverrides {
  hsm?: HsmClient;
  hsmTuning?: Partial<HsmTuning>;
}

export interface Tokens {
  /** The account token. */
  hsm: HsmClient;
  /** Undefined if the signer has no service token. */
  service: { hsm: ServiceHsm; key: CheckpointKey } | undefined;
}

/** @param parts.audit returns the audit log; called only after a token login */
export async function startTokens(
  config: SignerConfig,
  { store, audit, metrics, log }: { store: Store; audit: () => AuditLog; metrics: Metrics; log: Logger },
  overrides: HsmOverrides,
): Promise<Tokens> {
  const pinKey = pinMemoryKey(config.database);
  const testEntry: TestEntry = ({ address, id }) =>
    beginSelfTest(audit(), { address, keyId: id }, 'health check of the token', HEALTH_CHECKS);
  const pins = new SharedPinMemory(store, pinKey);
  const testKeyIds = healthCheckKeyIds(config.accounts);
  const keys = config.accounts.map(({ keyId, address }) => ({ id: keyId, address }));
  const hsm =
    overrides.hsm ??
    (await startHsm(defined(config.hsm), log, overrides.hsmTuning, { pins, testEntry, keys, testKeyIds }));
  // The service PIN comes only from its file. After correcting it on the token, an administrator restarts a gateway.
  const servicePins = new SharedPinMemory(store, pinKey, SERVICE_PIN_SECONDS);
  const service =
    config.service && (await startService(config.service, metrics, log, { pins: servicePins, testEntry }));
  return { hsm, service };
}

/** The service token needs no user session. */
async function startService(
  { hsm: options, keyId }: NonNullable<SignerConfig['service']>,
  metrics: Metrics,
  log: Logger,
  records: HsmRecords,
): Promise<Tokens['service']> {
  // Allows a login while the database is down. The account token needs no equivalent: its sessions are in the database.
  const goodPin = new GoodPin(join(tmpdir(), `service-pin-${encodeURIComponent(options.tokenSerial)}`));
  const hsm = await startHsm(
    defined(options),
    log.child({ token: 'service' }),
    {},
    { ...records, goodPin, testKeyIds: [keyId] },
  );
  const help = '1 if the service token can sign audit log checkpoints.';
  metrics.gauge('quorum_signer_service_hsm_ready', help, () => (hsm.ready() ? 1 : 0));
  return { hsm, key: serviceCheckpointKey(hsm, keyId) };
}

function defined(options: SignerConfig['hsm']): HsmOptions {
  return Object.fromEntries(
    Object.entries(options).filter(([, value]) => value !== undefined),
  ) as unknown as HsmOptions;
}

/** Returns the HSM client if users unlock it with credentials. Only test stand-ins lack that. */
export function accountOf(hsm: HsmClient): AccountHsm | undefined {
  return 'credential' in hsm ? (hsm as AccountHsm) : undefined;
}

export function registerAccountTokenMetrics(hsm: HsmClient, metrics: Metrics): void {
  const usable = () => hsm.ready() || hsm.idle?.() === true;
  metrics.gauge('quorum_signer_hsm_ready', '1 if the HSM can sign for an open session.', () => (usable() ? 1 : 0));
  metrics.gauge(
    'quorum_signer_hsm_login_failing',
    '1 if login to the token fails because of the PIN, the token or the module.',
    () => (LOGIN_ERRORS.has(hsm.lastError()?.code ?? '') ? 1 : 0),
  );
  metrics.gauge('quorum_signer_logged_in', '1 while the account token is logged in.', () => (hsm.ready() ? 1 : 0));
}
