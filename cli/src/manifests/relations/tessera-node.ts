import { CONSORTIUMS, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { decide } from '@quorum-operator/operator/controllers/tessera-node/decide.ts';
import { namesakeOf } from '@quorum-operator/operator/controllers/tessera-node/gather.ts';
import type { TesseraObservation } from '@quorum-operator/operator/controllers/tessera-node/observation.ts';
import { organizationNamespaceOf } from '@quorum-operator/operator/controllers/tessera-node/organization-namespace.ts';
import { settingWarnings } from '@quorum-operator/operator/controllers/tessera-node/status.ts';
import { listAccepted, tenantRefusal } from '@quorum-operator/operator/domain/directory/accepted.ts';
import { readSigners } from '@quorum-operator/operator/domain/tessera/gather-keys.ts';
import type { Problem } from '../problem.ts';
import { type Applied, OPERATOR } from './applied.ts';
import { absentBackup } from './backup.ts';
import { type Fields, lastingProblems, warnings } from './findings.ts';

const FIELDS: Fields = {
  KeyInvalid: 'spec.keys',
  NameTaken: 'metadata.name',
  SignerMismatch: 'spec.keys',
  SignerNotFound: 'spec.keys',
};

export function tesseraProblems(applied: Applied, tessera: TesseraNode): Problem[] {
  const { informers } = applied;
  const { consortiumRef, keys } = tessera.spec;
  const consortium = informers.of(CONSORTIUMS).get(consortiumRef);
  const signers = readSigners(applied, tessera, organizationNamespaceOf({ tessera, consortium }));
  // The wait for one signer's sealing key would hide that the signer of a later key is missing.
  for (const [name, { kind }] of Object.entries(signers)) {
    if (kind === 'noSealingKey') signers[name] = { kind: 'ok', sealingKey: '' };
  }
  const peers = listAccepted(informers, TESSERANODES).filter(
    ({ spec }) => spec.consortiumRef.name === consortiumRef.name,
  );
  const observation: TesseraObservation = {
    tessera,
    consortium,
    signers,
    // The spec has the public keys of vault keys only.
    keys: keys.flatMap(({ name, vault }) =>
      vault ? { kind: 'ok', source: 'vault', name, lineage: name, generation: 1, publicKey: vault.publicKey } : [],
    ),
    namesake: namesakeOf(tessera, peers),
    tenantRefusal: tenantRefusal(informers, tessera),
    now: new Date(),
    operator: OPERATOR,
    caBundles: {},
    database: { kind: 'unread' },
    tesseras: [],
    pods: [],
  };
  return [
    ...lastingProblems(decide(observation), FIELDS),
    ...absentBackup(applied, tessera),
    ...warnings(settingWarnings(observation)),
  ];
}
