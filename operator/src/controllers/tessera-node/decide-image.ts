import { reasons } from '../../domain/reasons/tessera-node.ts';
import { vaultKinds, vaultVolumeName } from '../../domain/tessera/vaults.ts';
import { OFFICIAL_TESSERA } from '../../domain/workload/pod-template/affinity.ts';
import { requestedImages } from '../../domain/workload/pod-template/requested-images.ts';
import { stalled } from '../../runtime/finding.ts';
import type { Policy } from './finding.ts';
import type { TesseraObservation } from './observation.ts';

/** The tags of Tessera's release workflow. A variant has the module for one vault type, and the plain image has none. */
const OFFICIAL_TAG = /^(?:(aws|azure|hashicorp)-)?(latest|\d+\.\d+(?:\.\d+)?)$/;
const ON_DOCKER_HUB = /^(docker\.io\/)?quorumengineering\//;

export function tesseraImage({ tessera, operator }: TesseraObservation): string | undefined {
  return tessera.spec.image ?? (tessera.spec.environment === 'Development' ? operator.defaultTesseraImage : undefined);
}

export const imageKnown: Policy = (observation) =>
  tesseraImage(observation)
    ? undefined
    : stalled(
        'template',
        reasons.ImageMissing,
        observation.tessera.spec.environment === 'Development'
          ? 'spec.image is not set and the operator has no default (DEFAULT_TESSERA_IMAGE). Set one of them.'
          : 'spec.image is not set. Outside the Development environment, it must reference an image by digest.',
      );

/** Refuses an official image that lacks the module for a vault in `spec.keys`, because Tessera would exit at startup. */
export const imageReadsVaults: Policy = (observation) => {
  const image = tesseraImage(observation) ?? '';
  const kinds = vaultKinds(observation.tessera.spec.keys.flatMap(({ vault }) => vault ?? []));
  const [, repository, tag, digest] = OFFICIAL_TESSERA.exec(image) ?? [];
  const [, variant, version] = OFFICIAL_TAG.exec(tag ?? 'latest') ?? [];
  if (!repository || !version || isApplied(observation, image, kinds.map(vaultVolumeName))) return undefined;
  const types = kinds.map(({ type }) => type.toLowerCase());
  const ownBuild = ON_DOCKER_HUB.test(repository)
    ? ''
    : ` If the current image is your own build, give it a tag that no official image has, such as ${version}-custom.`;
  const refuse = (problem: string) =>
    stalled('template', reasons.KeySourceUnsupported, `spec.keys has keys in ${problem}${ownBuild}`);
  if (types.length > 1)
    return refuse(
      `vaults of types ${types.join(' and ')}, but an official Tessera image reads at most one type. Copy the keys into one vault and update spec.keys, or set spec.image to your own build with these vault modules.`,
    );
  // A digest without a tag may be that of any variant.
  if (types.length === 0 || types[0] === variant || (digest && !tag)) return undefined;
  return refuse(
    `a vault of type ${types[0]}, which the official image with tag ${tag ?? version} cannot read. Set spec.image to ${repository}:${types[0]}-${version}${digest ? '@<digest of that image>' : ''}.`,
  );
};

/** Whether the StatefulSet already has the image and these vaults. A tag can mislead, so such pods may well be serving. */
function isApplied({ statefulSet }: TesseraObservation, image: string, vaultVolumes: readonly string[]): boolean {
  const template = statefulSet?.spec?.template;
  const volumes = template?.spec?.volumes?.map(({ name }) => name) ?? [];
  return requestedImages(template).get('tessera') === image && vaultVolumes.every((name) => volumes.includes(name));
}
