import { objectNames, TESSERA_SIDECAR } from '@quorum-operator/common/base/names.ts';
import type { Volume } from '@quorum-operator/common/kube/manifests.ts';
import { databaseRecordName } from '../../../domain/retention/database-record.ts';
import type { TesseraParent } from '../../../domain/tessera/parent.ts';
import { vaultKinds, vaultVolumeName } from '../../../domain/tessera/vaults.ts';
import { SECRET_MODE } from '../../../domain/workload/pod-template/security.ts';
import { DATABASE_KEY_FILE, KEYS_FILE } from './config.ts';
import type { TesseraPodPlan } from './pod-plan.ts';

function secret(name: string, secretName: string, files?: Readonly<Record<string, string>>): Volume {
  return {
    name,
    secret: {
      secretName,
      defaultMode: SECRET_MODE,
      items: files ? Object.entries(files).map(([key, path]) => ({ key, path })) : undefined,
    },
  };
}

const sameNames = (files: readonly string[]) => Object.fromEntries(files.map((file) => [file, file]));
const configMap = (name: string): Volume => ({ name, configMap: { name, defaultMode: 0o444 } });

/** Secret volumes project only the items that a container reads. Decrypted keys and credentials stay in memory. */
export function volumes(parent: TesseraParent, plan: TesseraPodPlan): Volume[] {
  const keys = [
    KEYS_FILE,
    ...(plan.password ? ['config.json'] : ['database.crt', DATABASE_KEY_FILE]),
    ...(plan.storage ? [] : ['database-ca.crt']),
  ];
  return [
    secret('config', plan.configSecret, sameNames(plan.configFiles)),
    secret('tls', objectNames.tls(parent.name)),
    secret('keys-config', plan.configSecret, sameNames(keys)),
    ...plan.keys.map(({ name, secretName, file }) => secret(`key-${name}`, secretName, sameNames([file]))),
    ...(plan.password
      ? [secret('database-password', plan.password.secretName, { [plan.password.key]: 'password' })]
      : []),
    ...vaultVolumes(plan),
    { name: 'key-files', emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } },
    { name: 'third-party', emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } },
    { name: 'keys-tmp', emptyDir: { sizeLimit: '16Mi' } },
    ...(plan.driver ? [{ name: 'driver', emptyDir: { sizeLimit: '32Mi' } }] : []),
    { name: 'tessera-tmp', emptyDir: { sizeLimit: '256Mi' } },
    secret(`${TESSERA_SIDECAR}-config`, plan.configSecret, sameNames([`${TESSERA_SIDECAR}.json`])),
    configMap(objectNames.operatorCa),
    configMap(objectNames.organizationCa),
    configMap(objectNames.membersCa),
    { ...configMap(databaseRecordName(parent.owner)), name: 'database-record' },
    { name: 'companion-tmp', emptyDir: { sizeLimit: '64Mi' } },
  ];
}

function vaultVolumes(plan: TesseraPodPlan): Volume[] {
  return vaultKinds(plan.vaults).flatMap(({ type, credentials, environment, stores }) => [
    secret(vaultVolumeName({ type }), credentials, sameNames(Object.keys(environment))),
    ...stores.map(({ file, secretName, key, passwordKey }) =>
      secret(`vault-${file}`, secretName, { [key]: file, [passwordKey]: 'password' }),
    ),
  ]);
}
