import { expect, it } from 'vitest';
import { changesOf, injectedFaults, observationsWith, SETUPS } from '../../../test/checklist/faults-testing.ts';
import type { Verdict } from './control.ts';
import { CONTROLS } from './controls/index.ts';
import { evaluate } from './evaluate.ts';
import type { Observations } from './observations.ts';

function verdictsOf(id: string, observed: Observations): Verdict[] {
  const controls = CONTROLS.filter((control) => control.id === id);
  return evaluate(observed, controls).map(({ verdict }) => verdict);
}

const failuresOf = (id: string, observed: Observations): Verdict[] =>
  verdictsOf(id, observed).filter(({ verdict }) => verdict === 'Fail');

it.each(injectedFaults)('$id fails with reason $pattern', ({ id, pattern, changes }) => {
  const reasons = failuresOf(id, observationsWith(changes)).map(({ reason }) => reason);
  expect(reasons.join('; ')).toMatch(new RegExp(pattern));
});

// A missing observation fails every control, and so shows nothing about what the control detects.
it.each(CONTROLS)('$id has a counterexample that it observes as a violation', ({ id }) => {
  const faults = injectedFaults.filter((fault) => fault.id === id);
  expect(faults.some(({ changes }) => failuresOf(id, observationsWith(changes)).some(({ unknown }) => !unknown))).toBe(
    true,
  );
});

const { softHsm, onClaim, vaultKey, bravoSigner, oneServer, oneIssuer } = SETUPS;
const attest = (control: string): string => `consortium.declared.spec.attestations.0.control | "${control}"`;

it.each<[id: string, verdict: 'Pass' | 'Attested', when: string, ...changes: string[]]>([
  ['user.key-backup', 'Pass', "SoftHSM's token and database in the backup", softHsm],
  [
    'user.key-backup',
    'Pass',
    'only node keys, without a signer',
    'signers | []',
    'organizations.0.backups.0.store.newest.contents | ["NodeKeys"]',
  ],
  [
    'user.key-backup',
    'Pass',
    'no node keys, for a tenant',
    softHsm,
    'nodes | []',
    'organizations.0.backups.0.store.newest.contents | ["SignerToken","SignerDatabase"]',
  ],
  ['tessera.key-backup', 'Attested', 'an attested claim', softHsm, onClaim, attest('tessera.key-backup')],
  [
    'tessera.key-backup',
    'Pass',
    'a claim and a bucket',
    softHsm,
    'organizations.0.backups | + @organizations.0.backups.0',
    onClaim,
  ],
  [
    'tessera.key-backup',
    'Attested',
    'only attested vault keys',
    'tesseras.0.declared.spec.keys | []',
    vaultKey,
    'organizations.0.backups | []',
    attest('tessera.key-backup'),
  ],
  [
    'tessera.mtls',
    'Pass',
    'a client certificate for the vault',
    vaultKey,
    'tesseras.0.declared.spec.keys.1.vault.hashicorp.keyStoreRef | {}',
  ],
  [
    'consortium.geography',
    'Pass',
    'an Amazon S3 bucket in an allowed region',
    'organizations.0.backups.0.spec.destination.s3 | {"endpoint":"https://s3.eu.amazonaws.com","region":"eu"}',
  ],
  ['host.dos', 'Pass', 'a time limit but no gas limit', 'nodes.0.evidence.processes.0.command | + "--rpc.gascap=0"'],
  [
    'tessera.single-tenancy',
    'Attested',
    'an attested database server',
    bravoSigner,
    oneServer,
    attest('tessera.single-tenancy'),
  ],
  [
    'tessera.single-tenancy',
    'Pass',
    'one database server with passwords',
    bravoSigner,
    oneServer,
    'signers.*.declared.spec.database.postgres.certificate | absent',
  ],
  [
    'tessera.single-tenancy',
    'Pass',
    'a Service of the same name in each namespace',
    bravoSigner,
    oneServer,
    'signers.*.declared.spec.database.postgres.host | "db"',
  ],
  [
    'hsm.trust',
    'Pass',
    'one issuer and the default audiences',
    bravoSigner,
    oneIssuer,
    'signers.*.declared.spec.issuers.0.audience | absent',
  ],
  [
    'hsm.trust',
    'Pass',
    'one audience and different scope prefixes',
    bravoSigner,
    oneIssuer,
    'signers.0.declared.spec.issuers.0.scopePrefix | "alpha/"',
    'signers.1.declared.spec.issuers.0.scopePrefix | "bravo/"',
  ],
])('%s is %s with %s', (id, expected, _, ...changes) => {
  const verdicts = verdictsOf(id, observationsWith(changesOf(...changes)));
  expect(verdicts.filter(({ verdict }) => verdict === 'Fail')).toEqual([]);
  expect(verdicts[0]?.verdict).toBe(expected);
});
