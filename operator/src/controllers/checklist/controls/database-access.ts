import type { DatabaseLoginResult, Evidence } from '@quorum-operator/common/contracts/evidence.ts';
import { fail, MAX_AGE, pass, pending, type Verdict } from '../control.ts';
import type { TesseraObservation } from '../observations.ts';

const REMEDY =
  'In pg_hba.conf, allow Tessera only through hostssl with method cert, and set its certificate in spec.database. See docs/tessera.md.';

/** @param closed whether clients without a certificate must be refused too. Plaintext must always be refused. */
export function databaseRefuses(
  { declared }: Pick<TesseraObservation, 'declared'>,
  { database }: Evidence,
  closed: { readonly withoutCertificate: boolean },
  { now, at }: { readonly now: Date; readonly at: Date },
): Verdict {
  if (declared.spec.database.embedded !== undefined) return pass('it connects to no database', 'embedded database', at);
  if (database === undefined) return pending('its database has not been tested yet', REMEDY, '', at);
  const { time, plaintext, withoutCertificate } = database;
  const evidence = `database login without TLS: ${formatLoginResult(plaintext)}; without a certificate: ${formatLoginResult(withoutCertificate)}`;
  if (now.getTime() - Date.parse(time) > MAX_AGE.burst * 1000)
    return fail(`its database was last tested more than ${MAX_AGE.burst} seconds ago`, REMEDY, evidence, at);
  const tried = [plaintext, ...(closed.withoutCertificate ? [withoutCertificate] : [])];
  if (isOpen(plaintext)) return fail('its database accepts connections without TLS', REMEDY, evidence, at);
  if (tried.some(isOpen)) return fail('its database accepts clients without a certificate', REMEDY, evidence, at);
  if (tried.some(({ outcome }) => outcome === 'unreachable'))
    return pending('its database has not answered the connection test yet', REMEDY, evidence, at);
  return pass('its database refuses insecure connections', evidence, at);
}

const isOpen = ({ outcome }: DatabaseLoginResult) => outcome === 'admitted' || outcome === 'asksPassword';

function formatLoginResult(one: DatabaseLoginResult): string {
  if ('error' in one) return `${one.outcome} (${one.error})`;
  return one.outcome === 'asksPassword' ? 'password requested' : one.outcome;
}
