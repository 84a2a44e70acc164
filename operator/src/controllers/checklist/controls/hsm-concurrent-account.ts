import { type Control, fail, listed, MAX_AGE, pass, type Verdict } from '../control.ts';
import type { SignerObservation } from '../observations.ts';
import { formatSeries } from './ledger.ts';
import { readGatewayMetrics } from './signers.ts';

/** A transaction that is not mined within this time is behind a nonce gap or cannot be mined. */
const STUCK_SECONDS = 300;

export const hsmConcurrentAccount: Control = {
  id: 'hsm.concurrent-account',
  sentence: 'Several users of an organization can send transactions from one account concurrently.',
  enforcedBy: 'Nonces are allocated in the database and survive crashes. The signer detects and fills nonce gaps.',
  maxAgeSeconds: MAX_AGE.observation,
  verify: { HsmSigner: verify },
};

function verify(signer: SignerObservation): Verdict {
  const gateways = readGatewayMetrics(signer);
  if (!gateways.known) return gateways.verdict;
  const { at, value } = gateways;
  const remedy = 'See docs/transactions.md on stuck transactions, and check the log of the gateways.';
  const database = value.filter(({ value: metrics }) => metrics.get('quorum_signer_database_up') !== 1);
  if (database.length > 0)
    return fail(
      'a gateway does not reach the database that assigns nonces',
      remedy,
      listed(database.map(({ of }) => of.name)),
      at,
    );
  const stuck = value.flatMap(({ of, value: metrics }) =>
    [...metrics].flatMap(([series, seconds]) =>
      series.startsWith('quorum_signer_oldest_open_seconds') && seconds > STUCK_SECONDS
        ? [`${of.name} ${series} ${seconds}`]
        : [],
    ),
  );
  if (stuck.length > 0)
    return fail(`a transaction has not been mined for more than ${STUCK_SECONDS} seconds`, remedy, listed(stuck), at);
  const evidence = value.flatMap(({ of, value: metrics }) =>
    formatSeries(metrics, 'quorum_signer_nonce_gap').map((text) => `${of.name} ${text}`),
  );
  return pass('every assigned nonce is mined or pending', listed(evidence), at);
}
