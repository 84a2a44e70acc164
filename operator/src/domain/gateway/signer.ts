import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { isEmbedded } from '@quorum-operator/common/api/signer-database.ts';
import { labels, objectNames, ports } from '@quorum-operator/common/base/names.ts';
import { selectorLabels } from '../workload/children/labels.ts';
import { databasePeers } from '../workload/networking/database-pods.ts';
import { type PolicyPeer, podsInOwnNamespace } from '../workload/networking/network-policy.ts';
import type { GatewaySigner, SignerDatabase } from './config.ts';
import { ledgerSettings } from './ledger.ts';
import { modulePlan, moduleSettings } from './module.ts';
import type { SignerVolumes } from './volumes.ts';

export const DATABASE = 'signer';

export const DATABASE_USER = 'signer';

/** URL at which Tessera keys are unsealed. It is the `doors` setting of `tessera-keys`. */
export function keyOpeningUrl(signer: string, namespace: string): string {
  return `https://${objectNames.signerOps(signer)}.${namespace}.svc:${ports.ops}`;
}

/**
 * Selector of a signer's Services. With an embedded database it names the one node that runs it, because another node
 * that references the signer may keep an earlier configuration, and would refuse its share of the requests.
 */
export function signingPods({ metadata, spec, status }: HsmSigner): Record<string, string> {
  const node = isEmbedded(spec.database) ? status?.database?.node : undefined;
  return { [labels.signer]: metadata.name, ...(node && { [labels.instance]: node }) };
}

/** Undefined for an embedded database. */
export function databaseAccess(signer: HsmSigner): { peers: PolicyPeer[]; port: number } | undefined {
  const { provision, postgres } = signer.spec.database;
  if (provision) {
    const pods = selectorLabels({ instance: signer.metadata.name, component: 'postgres' });
    return { peers: [podsInOwnNamespace(pods)], port: ports.postgres };
  }
  return postgres && { peers: databasePeers({ postgres }), port: postgres.port };
}

/** @throws Error if the signer has no token yet */
export function gatewaySigner(signer: HsmSigner): GatewaySigner {
  const { token, accounts } = signer.status ?? {};
  if (!token || !accounts) throw new Error(`HsmSigner ${signer.metadata.name} has no token yet`);
  const { name } = signer.metadata;
  const { anchor } = signer.spec.audit;
  const { defaultMinutes, maxMinutes } = signer.spec.sessions;
  return {
    name,
    accounts: accounts.map((account) => ({
      ...account,
      usedElsewhere: signer.spec.keys.find((key) => key.name === account.name)?.usedElsewhere,
    })),
    module: moduleSettings(signer),
    tokenLabel: token.label,
    tokenSerial: token.serial,
    exportable: signer.spec.token.exportable,
    replacement: signer.status?.replacement,
    service: signer.status?.service,
    database: signerDatabase(signer),
    ledger: ledgerSettings(signer.spec),
    page: signer.spec.page,
    sessions: { defaultSeconds: Math.min(defaultMinutes, maxMinutes) * 60, maxSeconds: maxMinutes * 60 },
    anchor: anchor && { account: anchor.account, everySeconds: anchor.everyMinutes * 60 },
  };
}

export function signerDatabase(signer: HsmSigner): SignerDatabase {
  const { provision, postgres } = signer.spec.database;
  const { name, namespace } = signer.metadata;
  if (postgres) {
    return {
      kind: 'postgres',
      host: postgres.host,
      port: postgres.port,
      database: postgres.name,
      user: postgres.user,
      ownCa: postgres.caConfigMapRef !== undefined,
      password: postgres.passwordSecretRef !== undefined,
    };
  }
  if (!provision) return { kind: 'embedded' };
  const host = `${objectNames.postgres(name)}.${namespace}.svc`;
  return {
    kind: 'postgres',
    host,
    port: ports.postgres,
    database: DATABASE,
    user: DATABASE_USER,
    ownCa: false,
  };
}

/** @param claim the PVC of an embedded database */
export function signerVolumesFor(
  signer: HsmSigner,
  defaultModuleImage: string | undefined,
  claim: string,
): SignerVolumes {
  const { database, token } = signer.spec;
  const name = signer.metadata.name;
  const embedded = isEmbedded(database);
  const password = database.postgres?.passwordSecretRef;
  return {
    module: modulePlan(signer, defaultModuleImage),
    tokenSecret: objectNames.token(name),
    pinSecret: token.pinSecretRef?.name ?? objectNames.pin(name),
    policiesConfigMap: objectNames.policies(name),
    databaseTlsSecret:
      embedded || password
        ? undefined
        : (database.postgres?.certificate?.secretRef?.name ?? objectNames.databaseTls(name)),
    databasePassword: password && { ...password, fingerprintKeySecret: objectNames.fingerprintKey(name) },
    databaseCa: database.postgres?.caConfigMapRef,
    embeddedDatabaseClaim: embedded ? claim : undefined,
  };
}

/** Returns the signer's name if it signs in this node's gateway and not in a separate Deployment. */
export function inPodSigner(observation: {
  readonly node: QuorumNode;
  readonly signer?: HsmSigner | undefined;
}): string | undefined {
  const { node, signer } = observation;
  if (!node.spec.signerRef) return undefined;
  return signer?.spec.placement === 'Deployment' ? undefined : node.spec.signerRef.name;
}
