import { expect, it } from 'vitest';
import { observe, tesseraNode } from '../../../test/tessera-node/testing.ts';
import { withRequestedImages } from '../../domain/workload/pod-template/requested-images.ts';
import { tesseraStatefulSet } from './build/stateful-set.ts';
import { decide } from './decide.ts';
import type { TesseraObservation } from './observation.ts';
import { parentOf, planOf, podPlanOf } from './plan.ts';

const OFFICIAL = 'docker.io/quorumengineering/tessera';
const MIRROR = 'registry.example:5000/hub/quorumengineering/tessera';
const DIGEST = `@sha256:${'a'.repeat(64)}`;
const credentialsSecretRef = { name: 'login' };
const ids = { privateKeyId: 'key', publicKeyId: 'pub', credentialsSecretRef };
const VAULTS = {
  hashicorp: { url: 'https://vault.example', secretEngine: 'kv', secretName: 'tm', credentialsSecretRef },
  azure: { url: 'https://vault.example', ...ids },
  aws: { endpoint: 'https://vault.example', region: 'eu-central-1', ...ids },
};
type VaultType = keyof typeof VAULTS;

/** The default image is the plain official one. */
function observed(image: string | undefined, types: readonly VaultType[]): TesseraObservation {
  const keys = types.map((type, index) => ({
    name: `key-${index}`,
    vault: { publicKey: Buffer.alloc(32, index).toString('base64'), [type]: VAULTS[type] },
  }));
  const tessera = tesseraNode({ ...(image && { image }), ...(keys.length > 0 && { keys }) });
  return observe({ tessera, operator: { ...observe().operator, defaultTesseraImage: `${OFFICIAL}:24.4.2` } });
}

const refusal = (observation: TesseraObservation) =>
  decide(observation).find(({ reason }) => reason === 'KeySourceUnsupported');

it.each<[string | undefined, VaultType, string]>([
  [undefined, 'hashicorp', `${OFFICIAL}:hashicorp-24.4.2`],
  [`${OFFICIAL}:24.4`, 'azure', `${OFFICIAL}:azure-24.4`],
  ['quorumengineering/tessera', 'aws', 'quorumengineering/tessera:aws-latest'],
  [`${OFFICIAL}:azure-24.4.1`, 'aws', `${OFFICIAL}:aws-24.4.1`],
  [`${MIRROR}:24.4.2${DIGEST}`, 'aws', `${MIRROR}:aws-24.4.2@<digest of that image>`],
])('refuses image %s for a key in %s, and accepts the image that it advises', (image, type, advised) => {
  const message = expect.stringContaining(`Set spec.image to ${advised}.`);
  expect(refusal(observed(image, [type]))).toMatchObject({ kind: 'stalled', blocks: 'template', message });
  expect(refusal(observed(advised.replace(/@.*/, DIGEST), [type]))).toBeUndefined();
});

it.each([undefined, `${OFFICIAL}:aws-24.4.2`, `${MIRROR}${DIGEST}`])(
  'refuses two vault types with image %s',
  (image) => {
    expect(refusal(observed(image, ['aws', 'azure']))?.message).toContain('types aws and azure');
  },
);

it.each<[string | undefined, VaultType[]]>([
  [undefined, []],
  [`${OFFICIAL}:aws-24.4.2`, []],
  [`${OFFICIAL}:aws-24.4.2`, ['aws', 'aws']],
  [`${OFFICIAL}${DIGEST}`, ['azure']],
  ['registry.example/tessera:24.4.2', ['aws', 'azure', 'hashicorp']],
  [`${MIRROR}:24.4.2-custom${DIGEST}`, ['aws', 'azure']],
])('accepts image %s for keys in %j', (image, types) => {
  expect(refusal(observed(image, types))).toBeUndefined();
});

it('keeps updating a StatefulSet that already has the image and the vault, until either changes', () => {
  const image = `${MIRROR}:24.4.2${DIGEST}`;
  const before = observed(image, ['aws']);
  const pod = podPlanOf(before, planOf(before), { name: 'config', files: [] }, 'fingerprint');
  const statefulSet = withRequestedImages(tesseraStatefulSet(parentOf(before), pod)) as never;
  const after = [before, observed(image, ['aws', 'azure']), observed(`${MIRROR}:24.4.1${DIGEST}`, ['aws'])];
  expect(after.map((one) => refusal({ ...one, statefulSet })?.kind)).toEqual([undefined, 'stalled', 'stalled']);
});
