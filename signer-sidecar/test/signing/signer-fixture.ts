import { until } from '@quorum-operator/common/test/until.ts';
import { pino } from 'pino';
import type { Identity } from '../../src/base/identity.ts';
import { Scopes } from '../../src/base/scopes.ts';
import type { Account } from '../../src/features/accounts/accounts.ts';
import { Signer, type SignerParts } from '../../src/server/signer/signer.ts';

type Parts = Partial<SignerParts> & Pick<SignerParts, 'store' | 'chain' | 'hsm'>;

export function user(subject: string): Identity {
  const issuer = 'https://login.alpha.example';
  return { kind: 'token', issuer, subject, scopes: new Scopes([]), expiresAt: 1e15 };
}

/** Starts a signer for one account. Scheduled repairs are off by default. */
export function launchSigner(account: Account, parts: Parts): Signer {
  const signer = new Signer({
    config: { accounts: [account] } as never,
    chainConfig: { chainId: 83210, genesisSha256: 'a', configHash: 'b' },
    node: 'n1',
    organization: 'alpha',
    log: pino({ level: 'silent' }),
    repair: { intervalMs: 1e6, graceSeconds: 1e6, resendSeconds: 1e6, giveUpSeconds: 1e6 },
    ...parts,
  });
  signer.start();
  return signer;
}

export async function readySigner(account: Account, parts: Parts): Promise<Signer> {
  const signer = launchSigner(account, parts);
  await until(() => signer.status().databaseReady, undefined, 60_000);
  return signer;
}
