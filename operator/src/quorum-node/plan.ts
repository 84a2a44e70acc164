import { isIP } from 'node:net';
import type { Consortium } from '../api/consortium.ts';
import type { HsmSigner } from '../api/hsm-signer.ts';
import { parseEnode } from '../consensus/node-key.ts';
import type { MemberDirectory } from '../consortium/directory.ts';
import { modulePlan, moduleSettings } from '../hsm-signer/build/module.ts';
import { DATABASE, DATABASE_USER } from '../hsm-signer/build/postgres-config.ts';
import { objectNames, ports } from '../names.ts';
import { regionsOf } from '../workload/affinity.ts';
import { databasePeers } from '../workload/database-pods.ts';
import { selectorLabels } from '../workload/labels.ts';
import { organizationOf, tesseraNamespaceOf } from '../workload/membership.ts';
import { type PolicyPeer, podsHere } from '../workload/network-policy.ts';
import type { DoorPlan, DoorSigner, SignerDatabase } from './build/door-config.ts';
import type { NodeAccess } from './build/network-policy.ts';
import type { PodPlan, SignerVolumes } from './build/stateful-set.ts';
import { gethImage } from './decide.ts';
import { externalEndpoint } from './exposure.ts';
import type { NodeFrame } from './frame.ts';
import { carriedSigner, type NodeObservation } from './observation.ts';
import { certificateSecretOf, managerOf, managersInUse, transactionManagerOf } from './transaction-manager.ts';

/** Claim of the volume on which a node keeps the signer's embedded database. */
export const embeddedDatabaseClaim = (node: string) => `${node}-signer-database`;

/** What the resource alone says; see NodeFrame. */
export function frameOf(observation: Pick<NodeObservation, 'node' | 'signer'>): NodeFrame {
  const { node } = observation;
  return {
    owner: node,
    name: node.metadata.name,
    namespace: node.metadata.namespace!,
    consortium: node.spec.consortiumRef.name,
    organization: node.spec.organization,
    environment: node.spec.environment,
    role: node.spec.role,
    signer: carriedSigner(observation),
  };
}

export function accessOf(observation: NodeObservation): NodeAccess {
  const { node, consortium, operator, signer } = observation;
  return {
    operatorNamespace: operator.namespace,
    rpcClients: node.spec.rpc.clients.map((client) => ({
      namespace: client.namespace,
      podLabels: client.podSelector?.matchLabels,
    })),
    remote: consortium ? remoteMembers(consortium, observation.directory) : { cidrs: [], peers: [] },
    exposed: (node.spec.exposure?.type ?? 'None') !== 'None',
    managers: managersInUse(observation),
    tesseraNamespace: tesseraNamespaceOf(consortium, organizationOf(node, consortium)),
    database: signer && carriedSigner(observation) ? databaseAccess(signer) : undefined,
    hsm: signer && carriedSigner(observation) ? moduleSettings(signer).egress : [],
  };
}

/** Members outside this cluster: the ranges they connect from, and where they are connected to. */
function remoteMembers({ spec }: Consortium, directory: MemberDirectory | undefined): NodeAccess['remote'] {
  const remote = spec.organizations.flatMap((organization) => organization.remote ?? []);
  // Validators that are declared no longer are peers until they are voted out.
  const leaving = (directory?.organizations ?? [])
    .filter(({ hosted }) => !hosted)
    .map(({ nodes, cidrs }) => ({ cidrs, enodes: nodes.flatMap((node) => (node.leaving ? node.enode : [])) }))
    .filter(({ enodes }) => enodes.length > 0);
  const enodes = [
    ...[...remote, ...leaving].flatMap((organization) => organization.enodes),
    ...spec.validators.flatMap((validator) => validator.enode ?? []),
  ];
  const peers = enodes.flatMap((enode) => {
    const { host, port } = parseEnode(enode) ?? {};
    return host === undefined || port === undefined ? [] : [{ host, port }];
  });
  return { cidrs: [...new Set([...remote, ...leaving].flatMap(({ cidrs }) => cidrs))].sort(), peers };
}

/** Where the signer's database is; undefined where it is embedded. */
export function databaseAccess(signer: HsmSigner): { peers: PolicyPeer[]; port: number } | undefined {
  const { provision, postgres } = signer.spec.database;
  if (provision) {
    const pods = selectorLabels({ instance: signer.metadata.name, component: 'postgres' });
    return { peers: [podsHere(pods)], port: ports.postgres };
  }
  return postgres && { peers: databasePeers({ postgres }), port: postgres.port };
}

/** Content of door.json. The observation must have no finding that blocks the template. */
export function doorPlanOf(observation: NodeObservation): DoorPlan {
  const { node, genesis, signer, earlierConfigurations: earlier = [] } = observation;
  if (!genesis) throw new Error('the genesis is unknown');
  const signs = signer && carriedSigner(observation) !== undefined;
  return {
    chain: {
      chainId: genesis.chainId,
      genesisSha256: genesis.sha256,
      configHash: genesis.configHash,
      ...(signs && earlier.length > 0 ? { earlier } : {}),
    },
    issuers: observation.issuers.flatMap(({ issuer, audience, keys }) =>
      keys.kind === 'ok' ? [{ issuer, audience, jwks: keys.jwks }] : [],
    ),
    cors: node.spec.rpc.cors,
    limits: node.spec.rpc.limits,
    signer: signs ? doorSigner(signer) : undefined,
    transactionManager: transactionManagerOf(node),
  };
}

/** What a door signs with. @throws Error while the signer has no token */
export function doorSigner(signer: HsmSigner): DoorSigner {
  const { token, accounts } = signer.status ?? {};
  if (!token || !accounts) throw new Error(`HsmSigner ${signer.metadata.name} has no token yet`);
  const { name } = signer.metadata;
  const { anchor } = signer.spec.audit;
  const { defaultMinutes, maxMinutes } = signer.spec.sessions;
  return {
    name,
    accounts,
    module: moduleSettings(signer),
    tokenLabel: token.label,
    tokenSerial: token.serial,
    service: signer.status?.service,
    database: signerDatabase(signer),
    sessions: { defaultSeconds: Math.min(defaultMinutes, maxMinutes) * 60, maxSeconds: maxMinutes * 60 },
    anchor: anchor && { account: anchor.account, everySeconds: anchor.everyMinutes * 60 },
  };
}

function signerDatabase(signer: HsmSigner): SignerDatabase {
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

/** The pod. The observation must have no finding that blocks the template. */
export function podPlanOf(observation: NodeObservation, doorConfigSecret: string): PodPlan {
  const { node, genesis, operator } = observation;
  const image = gethImage(observation);
  if (!genesis || !image) throw new Error('genesis or image are unknown');
  const external = externalEndpoint(observation);
  const manager = managerOf(node);
  const transactionManagerSecret = manager && certificateSecretOf(manager, observation);
  return {
    images: { geth: image, sidecar: operator.sidecarImage },
    chainId: genesis.chainId,
    networkId: observation.consortium?.spec.networkId,
    gasLimit: genesis.gasLimit,
    settings: observation.consortium?.spec.geth,
    compressedGenesis: genesis.compressed,
    initializesOnce: genesis.effective?.initializesOnce,
    cleanNodeKey: observation.keyNeedsCleaning,
    genesisSha256: genesis.sha256,
    genesisConfigMap: genesis.configMap,
    verbosity: node.spec.logging.verbosity,
    // geth can be told an address alone; a name is in the enode that peers get.
    externalAddress: external.kind === 'known' && isIP(external.host) ? external.host : undefined,
    transactionManagerUrl: transactionManagerOf(node)?.url,
    extraArgs: node.spec.extraArgs,
    gcMode: node.spec.gcMode,
    resources: node.spec.resources as PodPlan['resources'],
    doorConfigSecret,
    transactionManagerSecret,
    transactionManagerTls: observation.certificates?.find(({ secretName }) => secretName === transactionManagerSecret),
    signer: signerVolumesOf(observation),
    storage: { ...node.spec.storage, size: String(node.spec.storage.size) },
    adopt: node.spec.adopt,
    deletionPolicy: node.spec.deletionPolicy,
    stopped: observation.stopped,
    regions: regionsOf(observation.consortium, node.spec.organization),
  };
}

function signerVolumesOf(observation: NodeObservation): SignerVolumes | undefined {
  const { node, signer, operator } = observation;
  if (!signer || !carriedSigner(observation)) return undefined;
  return signerVolumesFor(signer, operator.defaultSofthsmImage, embeddedDatabaseClaim(node.metadata.name));
}

/**
 * What a pod that signs needs beyond its door's configuration.
 * @param claim of the volume for an embedded database
 */
export function signerVolumesFor(
  signer: HsmSigner,
  defaultModuleImage: string | undefined,
  claim: string,
): SignerVolumes {
  const { database, token } = signer.spec;
  const name = signer.metadata.name;
  const embedded = !database.provision && !database.postgres;
  return {
    module: modulePlan(signer, defaultModuleImage),
    tokenSecret: objectNames.token(name),
    pinSecret: token.pinSecretRef?.name ?? objectNames.pin(name),
    policiesConfigMap: objectNames.policies(name),
    databaseTlsSecret: embedded
      ? undefined
      : (database.postgres?.certificate?.secretRef?.name ?? objectNames.databaseTls(name)),
    databaseCa: database.postgres?.caConfigMapRef,
    embeddedDatabaseClaim: embedded ? claim : undefined,
  };
}
