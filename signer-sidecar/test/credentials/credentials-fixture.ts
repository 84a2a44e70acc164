/** An organization with a real SoftHSM token, its HSM process and a database, but no users yet. */
import { rmSync } from 'node:fs';
import { until } from '@quorum-operator/common/test/until.ts';
import pino, { type Logger } from 'pino';
import { type HsmTuning, startHsm } from '../../src/adapters/hsm/client.ts';
import type { AccountHsm, HsmOptions } from '../../src/adapters/hsm/types.ts';
import { EmbeddedStore } from '../../src/adapters/store/embedded.ts';
import type { Store } from '../../src/adapters/store/store.ts';
import type { Identity } from '../../src/base/identity.ts';
import { Scopes } from '../../src/base/scopes.ts';
import { AuditLog } from '../../src/features/audit/log.ts';
import { skipQuorum } from '../../src/features/changes/guard.ts';
import { Access } from '../../src/features/users/access.ts';
import { Organization, type Requester } from '../../src/features/users/organization.ts';
import { Sessions } from '../../src/features/users/sessions.ts';
import { SharedPinMemory } from '../../src/features/users/shared-pin-memory.ts';
import type { ThrottleOptions } from '../../src/features/users/throttle.ts';
import { Users } from '../../src/features/users/users.ts';
import { anyTestEntry } from '../hsm/test-entry-fixture.ts';
import { makeTestToken, type TestToken } from '../token/softhsm-fixture.ts';

/** The account token's PIN in `makeTestToken`. */
export const TEST_PIN = '48151623';
export const ISSUER = 'https://login.alpha.example';

/** Uses few PBKDF2 iterations, for speed. gateway.integration.test.ts covers the production count. */
const quick: Partial<HsmTuning> = {
  restartFirstMs: 20,
  restartMaxMs: 100,
  pingIntervalMs: 200,
  passwordIterations: 1_000,
};
/** Throttle limits high enough that tests are never delayed. */
export const lenient: ThrottleOptions = {
  free: { user: 1_000, address: 1_000 },
  firstSeconds: 1,
  maxSeconds: 1,
  forgetSeconds: 60,
  forgiveSeconds: 60,
};

export function identity(subject: string, scope = 'rpc://eth_*'): Identity {
  const scopes = new Scopes(scope.split(' '));
  return { kind: 'token', issuer: ISSUER, subject, scopes, expiresAt: Date.now() + 3_600_000 };
}

export const requester = (subject: string, method = 'test'): Requester => ({
  identity: identity(subject, 'rpc://eth_* signer:admin'),
  rules: [],
  method,
  remoteAddress: '192.0.2.1',
  checkQuorum: skipQuorum,
});

interface SidecarOptions {
  node?: string;
  throttle?: ThrottleOptions;
  log?: Logger;
  /** Directory into which SoftHSM's token is unpacked. */
  directory?: string;
  now?: () => number;
}

/** One gateway's HSM process and credential services. Several may share a database and a token. */
export class TestCredentialServices {
  readonly hsm: AccountHsm;
  readonly organization: Organization;
  readonly access: Access;
  readonly sessions: Sessions;
  readonly users: Users;
  readonly logged: string[];

  private constructor(hsm: AccountHsm, organization: Organization, logged: string[]) {
    this.hsm = hsm;
    this.organization = organization;
    this.logged = logged;
    this.access = new Access(organization);
    this.sessions = new Sessions(organization, this.access, { defaultSeconds: 900, maxSeconds: 3_600 });
    this.users = new Users(organization, this.access);
  }

  static async start(token: TestToken, store: Store, options: SidecarOptions = {}): Promise<TestCredentialServices> {
    const { softhsm, ...plain } = token.options;
    const directory = options.directory ?? softhsm!.directory;
    return TestCredentialServices.startWith({ ...plain, softhsm: { ...softhsm!, directory } }, store, options);
  }

  /** Starts with any token. A PIN file in the options is ignored. */
  static async startWith({ pinFile: _, ...hsmOptions }: HsmOptions, store: Store, options: SidecarOptions = {}) {
    const logged: string[] = [];
    const log = options.log ?? pino({ level: 'debug' }, { write: (line: string) => logged.push(line) });
    const hsm = await startHsm(hsmOptions, log, quick, {
      pins: new SharedPinMemory(store, () => 'key of the tests'),
      testEntry: anyTestEntry,
    });
    const node = options.node ?? 'alpha-member';
    const organization = new Organization({
      organization: 'alpha',
      node,
      tokenLabel: hsmOptions.tokenLabel,
      store,
      hsm,
      audit: new AuditLog({ store, node, organization: 'alpha' }),
      log,
      throttle: options.throttle ?? lenient,
      ...(options.now === undefined ? {} : { now: options.now }),
    });
    await until(() => hsm.idle());
    return new TestCredentialServices(hsm, organization, logged);
  }

  /** Runs `work` once, when the HSM process has answered `op` and the result is not stored yet. */
  afterHsm(op: Parameters<Organization['requestHsm']>[0]['op'], work: () => Promise<unknown>): void {
    const { organization } = this;
    const requestHsm = organization.requestHsm.bind(organization);
    organization.requestHsm = (async (request: Parameters<typeof requestHsm>[0]) => {
      const result = await requestHsm(request);
      if (request.op !== op) return result;
      organization.requestHsm = requestHsm;
      await work();
      return result;
    }) as typeof requestHsm;
  }

  logins(): number {
    return this.logged.filter((line) => line.includes('logging in to token')).length;
  }

  derivations(): number {
    return this.logged.filter((line) => line.includes('deriving a key')).length;
  }

  async stop(): Promise<void> {
    this.access.stop();
    await this.hsm.stop();
  }
}

export interface TestOrganization {
  token: TestToken;
  store: Store;
  remove(): Promise<void>;
}

export async function makeTestOrganization(store?: Store): Promise<TestOrganization> {
  const token = await makeTestToken();
  const opened = store ?? new EmbeddedStore('memory://', pino({ level: 'silent' }));
  await opened.whenReady();
  return {
    token,
    store: opened,
    async remove() {
      await opened.close();
      rmSync(token.directory, { recursive: true, force: true });
    },
  };
}
