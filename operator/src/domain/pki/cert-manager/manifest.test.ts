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

it('cert-manager is asked for an RSA key where the program reads no other', () => {
  const keyOf = (keyKind?: 'rsa') => certificateManifest({ ...certificate, keyKind }).spec.privateKey;
  expect(keyOf('rsa')).toMatchObject({ algorithm: 'RSA', size: 3072, encoding: 'PKCS8' });
  expect(keyOf()).toMatchObject({ algorithm: 'ECDSA', size: 256, encoding: 'PKCS8' });
});
