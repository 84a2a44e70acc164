import { expect, it } from 'vitest';
import { certificateManifest } from './manifest.ts';

const certificate = {
  namespace: 'demo-alpha',
  name: 'alpha-tessera-tls',
  labels: {},
  issuer: { name: 'organization', kind: 'Issuer', group: 'cert-manager.io' },
  hours: 2160,
  commonName: 'alpha-tessera',
  usages: ['server', 'client'],
} as const;

it('requests an RSA key from cert-manager only when asked, and ECDSA otherwise', () => {
  const keyOf = (keyKind?: 'rsa') => certificateManifest({ ...certificate, keyKind }).spec.privateKey;
  expect(keyOf('rsa')).toMatchObject({ algorithm: 'RSA', size: 3072, encoding: 'PKCS8' });
  expect(keyOf()).toMatchObject({ algorithm: 'ECDSA', size: 256, encoding: 'PKCS8' });
});
