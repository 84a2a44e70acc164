import { generationOf, isRotatable } from '../../../domain/tessera/key-names.ts';
import { AGE, type Control, fail, listed, pass, read, type Verdict } from '../control.ts';
import type { KeySeen, ManagerPodSeen, Seen, TesseraSeen } from '../observations.ts';
import { attestation, seenAndAttested } from './attestations.ts';
import { LOOK_AT_POD, verdictOfAll } from './processes.ts';

/** Maximum age of the current key. */
const MOST_DAYS = 365;

/** Checks the age of the current key, and that every Tessera pod still serves all old keys. */
export const tesseraKeyRotation: Control = {
  id: 'tessera.key-rotation',
  sentence: 'The secret storage supports key rotation.',
  enforcedBy:
    'kubectl quorum rotate tessera-key creates a new key for an entry of spec.keys. Old keys are kept for decryption.',
  maxAgeSeconds: AGE.look,
  verify: { TesseraNode: (tessera, seen) => verdictOfAll(tessera.pods, (pod) => verify(pod, tessera, seen)) },
};

function verify({ status }: ManagerPodSeen, { declared, organization, keys }: TesseraSeen, seen: Seen): Verdict {
  const manager = read(status, 'the keys that Tessera serves', LOOK_AT_POD);
  if (!manager.known) return manager.verdict;
  const wanted = read(keys, 'the Secrets of its keys', 'Check the log of the operator.');
  if (!wanted.known) return wanted.verdict;
  const at = [manager.at, wanted.at];
  const evidence = listed(wanted.value.map(shown));
  const gone = wanted.value.filter(({ publicKey }) => publicKey === undefined).map(({ name }) => name);
  if (gone.length > 0)
    return fail(
      `the Secret of key ${listed(gone)} is missing or holds no key`,
      'Check condition KeysAvailable of the TesseraNode.',
      evidence,
      ...at,
    );
  const served = wanted.value.filter(({ publicKey = '' }) => manager.value.publicKeys?.includes(publicKey));
  const lost = wanted.value.filter((key) => !served.includes(key) && !isOnItsWay(key, served, wanted.value));
  const [current] = served;
  if (lost.length > 0 || current === undefined)
    return fail(
      `Tessera does not serve key ${listed(lost.map(({ name }) => name))}, so its payloads cannot be read`,
      'Check condition KeysAvailable of the TesseraNode, and delete the pod. It restarts with every key of spec.keys.',
      evidence,
      ...at,
    );
  if (current.createdAt === undefined) {
    const asks = `that key ${current.name} in the vault is replaced every ${MOST_DAYS} days`;
    const said = attestation(seen, 'tessera.key-rotation', organization, asks);
    return seenAndAttested(pass('', evidence, ...at), said);
  }
  if (seen.now.getTime() - Date.parse(current.createdAt) > MOST_DAYS * 86_400_000) {
    return fail(`the current key is older than ${MOST_DAYS} days`, remedy(declared, current), evidence, ...at);
  }
  return pass('the current key is recent, and every old one is served', evidence, ...at);
}

function shown({ name, createdAt }: KeySeen): string {
  return createdAt === undefined ? `key ${name}` : `key ${name} was created at ${createdAt}`;
}

/**
 * Whether a key that is not served is simply new. A new key is served once the pod is replaced, and used once every pod
 * has it, so no payload depends on it yet.
 * @param keys in spec order: a key without a creation time is newer than those listed after it
 */
function isOnItsWay(key: KeySeen, served: readonly KeySeen[], keys: readonly KeySeen[]): boolean {
  const isNewer = (other: KeySeen) =>
    key.createdAt === undefined || other.createdAt === undefined
      ? keys.indexOf(key) < keys.indexOf(other)
      : Date.parse(key.createdAt) > Date.parse(other.createdAt);
  return served.length > 0 && served.every(isNewer);
}

/** The operator rotates only keys that it generated. The user must replace a key in their own Secret. */
function remedy({ metadata, spec }: TesseraSeen['declared'], { name }: KeySeen): string {
  const key = spec.keys.find((one) => one.name === generationOf(name).lineage);
  if (key !== undefined && !isRotatable(key))
    return `Create a new key in a Secret, and list it in spec.keys before ${key.name}. Keep the old entry.`;
  return `Rotate the key: kubectl quorum rotate tessera-key ${metadata.name} -n ${metadata.namespace}`;
}
