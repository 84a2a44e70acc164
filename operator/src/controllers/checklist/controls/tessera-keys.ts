import { isSoftHsm } from '../../../domain/gateway/module.ts';
import { type Control, fail, failUnmetRequirement, listed, MAX_AGE, pass, read, type Verdict } from '../control.ts';
import type { Observations, ReplicaObservation, TesseraObservation } from '../observations.ts';
import { sealingSigners } from './lookups.ts';
import { CHECK_POD_REMEDY, verdictOfAll } from './processes.ts';

export const tesseraKeys: Control = {
  id: 'tessera.keys',
  sentence: "Tessera's keys are kept in an HSM or a vault.",
  enforcedBy:
    "A key is stored in a vault, or is sealed by the organization's HSM and decrypted only into memory. A plain Secret is allowed only in Development.",
  notObserved:
    'Copies of a key outside its namespace, such as in Git or an old backup. Whether the sealing module is backed by hardware. Decrypted keys in swap.',
  maxAgeSeconds: MAX_AGE.observation,
  verify: { TesseraNode: (tessera, observed) => verdictOfAll(tessera.pods, (pod) => verify(pod, tessera, observed)) },
};

function verify({ pod: reading }: ReplicaObservation, tessera: TesseraObservation, observed: Observations): Verdict {
  const { declared, leftKeys } = tessera;
  const pod = read(reading, 'the volumes of the pod', CHECK_POD_REMEDY);
  if (!pod.known) return pod.verdict;
  const sources = declared.spec.keys.map((key) => ({
    name: key.name,
    source: key.vault ? 'vault' : key.hsmSealed ? 'sealed by the HSM' : 'plain Secret',
  }));
  const evidence = listed(sources.map(({ name, source }) => `${name}: ${source}`));
  const remedy = 'Set keys[].hsmSealed or keys[].vault. Keep the old key listed while its payloads are needed.';
  // The running pod may lag behind the spec.
  const declaredPlain = declared.spec.keys.some(({ secretRef }) => secretRef !== undefined);
  const plainKeys = declaredPlain ? [] : pod.value.plainKeys;
  if (plainKeys.length > 0)
    return fail(
      'the running pod has a key from a plain Secret',
      'Check condition Ready of the TesseraNode. The pod is replaced once its new configuration is usable.',
      `${evidence}; mounted: ${listed(plainKeys)}`,
      pod.at,
    );
  const files = pod.value.mounts.filter(
    ({ path, from }) => /(^|\/)(run\/)?([-a-z]*-)?keys(\/|$)/.test(path) && from !== 'Memory' && from !== 'secret',
  );
  if (files.length > 0)
    return fail(
      'keys are decrypted onto a disk',
      'Delete the pod. It is recreated from the spec.',
      listed(files.map(({ path }) => path)),
      pod.at,
    );
  const left = read(leftKeys, 'the Secrets of its namespace', 'Check the log of the operator.');
  if (!left.known) return left.verdict;
  if (left.value.length > 0)
    return fail(
      'a Secret still holds an unencrypted private key that was moved or is unused',
      'Delete the Secrets named in the evidence. Payloads for this key become unreadable without it, so first keep a copy outside the cluster.',
      listed(left.value),
      left.at,
    );
  if (declaredPlain)
    return failUnmetRequirement('keys', 'a key is in a plain Secret', remedy, evidence, pod.at, left.at);
  if (sealingSigners(observed, tessera).some((signer) => isSoftHsm(signer.declared))) {
    const hsm = 'Keep the keys in a vault, or seal them with an HsmSigner that uses an HSM (docs/tessera.md).';
    return failUnmetRequirement('keys', 'a key is sealed by SoftHSM, whose token is a Secret', hsm, evidence, pod.at);
  }
  return pass('every key is in a vault, or sealed by the HSM and decrypted into memory', evidence, pod.at, left.at);
}
