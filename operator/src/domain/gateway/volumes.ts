import { GATEWAY, objectNames } from '@quorum-operator/common/base/names.ts';
import { ISSUERS_FILE_VARIABLE } from '@quorum-operator/common/contracts/issuers-file.ts';
import type { EnvVar, Volume, VolumeMount } from '@quorum-operator/common/kube/manifests.ts';
import { SECRET_MODE } from '../workload/pod-template/security.ts';
import { gatewayPaths } from './config.ts';
import { ISSUERS_KEY } from './issuers-secret.ts';
import { type ModulePlan, moduleMounts, moduleVolumes } from './module.ts';

/** Secret and key with the database password, and the Secret that replaces the client key for fingerprints. */
interface DatabasePassword {
  readonly name: string;
  readonly key: string;
  readonly fingerprintKeySecret: string;
}

/** The objects that a signing pod mounts, besides the gateway's configuration. */
export interface SignerVolumes {
  readonly module: ModulePlan;
  readonly tokenSecret: string;
  readonly pinSecret: string;
  readonly policiesConfigMap: string;
  /** Secret with the database's client certificate; absent with a password or the embedded database. */
  readonly databaseTlsSecret?: string | undefined;
  readonly databasePassword?: DatabasePassword | undefined;
  /** ConfigMap and key with the database server's CA, if it is not the organization's. */
  readonly databaseCa?: { readonly name: string; readonly key: string } | undefined;
  readonly embeddedDatabaseClaim?: string | undefined;
}

export function gatewayMounts(peersVolume: string): VolumeMount[] {
  return [
    { name: `${GATEWAY}-config`, mountPath: gatewayPaths.config, readOnly: true },
    issuersMount,
    { name: 'tls', mountPath: gatewayPaths.tls, readOnly: true },
    { name: 'operator-ca', mountPath: gatewayPaths.operatorCa, readOnly: true },
    { name: 'organization-ca', mountPath: gatewayPaths.organizationCa, readOnly: true },
    { name: peersVolume, mountPath: gatewayPaths.gateways, readOnly: true },
    { name: 'door-tmp', mountPath: '/tmp' },
  ];
}

export function signerMounts(signer: SignerVolumes): VolumeMount[] {
  return [
    ...moduleMounts(signer.module),
    { name: 'hsm-pin', mountPath: gatewayPaths.pin, readOnly: true },
    { name: 'policies', mountPath: gatewayPaths.policies, readOnly: true },
    ...(signer.module.softhsm
      ? [
          { name: 'hsm-token', mountPath: gatewayPaths.token, readOnly: true },
          { name: 'softhsm', mountPath: gatewayPaths.softhsm },
        ]
      : []),
    ...(signer.databaseTlsSecret
      ? [{ name: 'database-tls', mountPath: gatewayPaths.databaseTls, readOnly: true }]
      : []),
    ...(signer.databasePassword
      ? [
          { name: 'database-password', mountPath: gatewayPaths.databasePassword, readOnly: true },
          { name: 'fingerprint-key', mountPath: gatewayPaths.fingerprintKey, readOnly: true },
        ]
      : []),
    ...(signer.databaseCa ? [{ name: 'database-ca', mountPath: gatewayPaths.databaseCa, readOnly: true }] : []),
    ...(signer.embeddedDatabaseClaim ? [{ name: 'database', mountPath: gatewayPaths.database }] : []),
  ];
}

export function signerVolumes(signer: SignerVolumes): Volume[] {
  return [
    ...moduleVolumes(signer.module),
    // Only the service PIN is mounted. The account PIN is available only through a user's password.
    secret('hsm-pin', signer.pinSecret, ['service-pin']),
    // Optional: without the ConfigMap the node still runs, and its gateway signs nothing.
    { name: 'policies', configMap: { name: signer.policiesConfigMap, defaultMode: 0o444, optional: true } },
    ...(signer.module.softhsm
      ? [secret('hsm-token', signer.tokenSecret), { name: 'softhsm', emptyDir: { medium: 'Memory', sizeLimit: '8Mi' } }]
      : []),
    ...(signer.databaseTlsSecret ? [secret('database-tls', signer.databaseTlsSecret)] : []),
    ...(signer.databasePassword ? databasePassword(signer.databasePassword) : []),
    ...(signer.databaseCa ? [databaseCa(signer.databaseCa)] : []),
    ...(signer.embeddedDatabaseClaim
      ? [{ name: 'database', persistentVolumeClaim: { claimName: signer.embeddedDatabaseClaim } }]
      : []),
  ];
}

/** The password is optional, so that a missing Secret does not keep a validator from starting. */
function databasePassword({ name, key, fingerprintKeySecret }: DatabasePassword): Volume[] {
  const items = [{ key, path: 'password' }];
  return [
    { name: 'database-password', secret: { secretName: name, defaultMode: SECRET_MODE, items, optional: true } },
    secret('fingerprint-key', fingerprintKeySecret),
  ];
}

function databaseCa({ name, key }: { readonly name: string; readonly key: string }): Volume {
  return { name: 'database-ca', configMap: { name, defaultMode: 0o444, items: [{ key, path: 'ca.crt' }] } };
}

export function secret(name: string, secretName: string, keys?: readonly string[]): Volume {
  const items = keys?.map((key) => ({ key, path: key }));
  return { name, secret: { secretName, defaultMode: SECRET_MODE, items: items || undefined } };
}

export function configMap(name: string, configMapName: string): Volume {
  return { name, configMap: { name: configMapName, defaultMode: 0o444 } };
}

const issuersMount: VolumeMount = { name: 'issuers', mountPath: gatewayPaths.issuers, readOnly: true };
export const issuersVariable: EnvVar = { name: ISSUERS_FILE_VARIABLE, value: `${gatewayPaths.issuers}/${ISSUERS_KEY}` };

/** The Secret is optional, so that a validator never waits for it. Until it exists, the gateway accepts no token. */
export function issuersVolume(gateway: string): Volume {
  const secretName = objectNames.issuers(gateway);
  return { name: issuersMount.name, secret: { secretName, defaultMode: SECRET_MODE, optional: true } };
}
