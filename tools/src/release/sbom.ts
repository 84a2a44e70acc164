import type { Inventory } from './inventory.ts';

export interface InventoriedImage {
  readonly name: string;
  /** `PREFIX/NAME:TAG@sha256:…` of the index. */
  readonly reference: string;
  readonly platform: string;
  readonly inventory: Inventory;
}

interface Component {
  readonly type: 'application' | 'container' | 'library' | 'operating-system';
  readonly 'bom-ref': string;
  readonly name: string;
  readonly version: string;
  readonly purl?: string;
  readonly cpe?: string;
  readonly licenses?: readonly [{ expression: string }];
}

export interface Sbom {
  readonly bomFormat: 'CycloneDX';
  readonly specVersion: '1.5';
  readonly serialNumber: string;
  readonly version: 1;
  readonly metadata: { timestamp: string; component: Component };
  readonly components: readonly Component[];
  readonly dependencies: readonly { ref: string; dependsOn: string[] }[];
}

/** Builds a CycloneDX document. Each image and platform is a component that depends on its packages. */
export function buildSbom(images: readonly InventoriedImage[], version: string, uuid: string, now: Date): Sbom {
  const root: Component = { type: 'application', 'bom-ref': 'quorum-operator', name: 'quorum-operator', version };
  const parts = images.map((image) => ({ container: container(image, version), content: contentOf(image.inventory) }));
  const all = parts.flatMap(({ container, content }) => [container, ...content]);
  const refs = (components: Component[]) => [...new Set(components.map((one) => one['bom-ref']))];
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    serialNumber: `urn:uuid:${uuid}`,
    version: 1,
    metadata: { timestamp: now.toISOString(), component: root },
    components: [...new Map(all.map((one) => [one['bom-ref'], one])).values()],
    dependencies: [
      { ref: root['bom-ref'], dependsOn: refs(parts.map(({ container }) => container)) },
      ...parts.map(({ container, content }) => ({ ref: container['bom-ref'], dependsOn: refs(content) })),
    ],
  };
}

function component(type: Component['type'], name: string, version: string, purl: string): Component {
  return { type, 'bom-ref': purl, name, version, purl };
}

function container({ name, reference, platform }: InventoriedImage, version: string): Component {
  const [tagged = '', digest = ''] = reference.split('@');
  const repository = tagged.slice(0, tagged.lastIndexOf(':'));
  const qualifiers = `arch=${platform.split('/')[1]}&repository_url=${encodeURIComponent(repository)}&tag=${version}`;
  return component('container', repository, version, `pkg:oci/${name}@${encodeURIComponent(digest)}?${qualifiers}`);
}

function contentOf({ osRelease, dpkgStatus, program }: Inventory): Component[] {
  const [id, release] = ['ID', 'VERSION_ID'].map((key) => new RegExp(`^${key}="?([^"\n]*)`, 'm').exec(osRelease)?.[1]);
  if (!id || !release) throw new Error('/usr/lib/os-release of an image has no ID or VERSION_ID');
  const system: Component = { type: 'operating-system', 'bom-ref': `${id}-${release}`, name: id, version: release };
  return [system, ...debianPackages(dpkgStatus, id, release), ...(program ? programPackages(program) : [])];
}

function debianPackages(status: string, id: string, release: string): Component[] {
  return status.split('\n\n').flatMap((paragraph) => {
    const field = (key: string) => new RegExp(`^${key}: (.*)$`, 'm').exec(paragraph)?.[1] ?? '';
    if (!field('Status').endsWith(' installed')) return [];
    const [name, version, source] = [field('Package'), field('Version'), field('Source').split(' ')[0]];
    // Debian's advisories name source packages.
    const upstream = source ? `&upstream=${encodeURIComponent(source)}` : '';
    const qualifiers = `arch=${field('Architecture')}&distro=${id}-${release}${upstream}`;
    const purl = `pkg:deb/${id}/${encodeURIComponent(name)}@${encodeURIComponent(version)}?${qualifiers}`;
    return component('library', name, version, purl);
  });
}

function programPackages({ nodeVersion, packages }: NonNullable<Inventory['program']>): Component[] {
  const node = component('application', 'node', nodeVersion, `pkg:generic/node@${nodeVersion}`);
  return [
    { ...node, cpe: `cpe:2.3:a:nodejs:node.js:${nodeVersion}:*:*:*:*:*:*:*` },
    ...packages.map(
      ({ name, version, license }): Component => ({
        ...component('library', name, version, `pkg:npm/${name.replace('@', '%40')}@${encodeURIComponent(version)}`),
        ...(typeof license === 'string' && { licenses: [{ expression: license }] }),
      }),
    ),
  ];
}
