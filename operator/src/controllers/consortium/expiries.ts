import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';

/** A remote organization's CA has an empty namespace and the name `<consortium>/<organization>`. */
export interface Expiry {
  readonly namespace: string;
  readonly name: string;
  readonly notAfter: string;
}

export function expiries({ metadata, spec, status }: Consortium): Expiry[] {
  const own = (status?.certificates ?? []).map(({ name: path, notAfter }) => {
    const [namespace = '', name = ''] = path.split('/');
    return { namespace, name, notAfter };
  });
  const remoteNames = spec.organizations.filter(({ hosted }) => !hosted).map(({ name }) => name);
  const remoteCas = (status?.organizations ?? []).flatMap(({ name, caNotAfter: notAfter }) =>
    notAfter !== undefined && remoteNames.includes(name)
      ? [{ namespace: '', name: `${metadata.name}/${name}`, notAfter }]
      : [],
  );
  return [...own, ...remoteCas];
}

/** Reads the status, which also covers user-provided Secrets. Those are not cached. */
export function expiriesOfOwner({ metadata, status }: QuorumNode | TesseraNode | HsmSigner): Expiry[] {
  const certificates = status?.certificates ?? [];
  return certificates.map(({ name, notAfter }) => ({ namespace: metadata.namespace ?? '', name, notAfter }));
}
