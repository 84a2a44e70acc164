import { ports, uids } from '@quorum-operator/common/base/names.ts';
import { COMPRESSED_GENESIS_KEY } from '@quorum-operator/common/ethereum/genesis-file.ts';
import type { Container, EnvVar, ResourceRequirements, VolumeMount } from '@quorum-operator/common/kube/manifests.ts';
import { TESSERA_TLS_VOLUME } from '../../../domain/tessera/node-link.ts';
import { REPORT_ERRORS } from '../../../domain/workload/pod-status/log-error.ts';
import { hardenedCommand } from '../../../domain/workload/pod-template/hardened-command.ts';
import { containerSecurityContext } from '../../../domain/workload/pod-template/security.ts';
import { watchedCommand } from '../../../domain/workload/pod-template/stall-watchdog.ts';
import { containerResources, type Environment } from '../../../domain/workload/sizing/resources.ts';
import { type GethFlagOptions, gethFlags, gethPaths } from './geth-flags.ts';
import { type PermissionPlan, permissionCommands, permissionVariables } from './permission-files.ts';
import { sealGuard } from './seal-guard.ts';
import { transitionGuard } from './transition-guard.ts';

export interface GethPlan extends GethFlagOptions, PermissionPlan {
  readonly image: string;
  readonly environment: Environment;
  readonly resources?: ResourceRequirements | undefined;
  /** Subdirectory of the volume that is geth's data directory. Defaults to the volume's root. */
  readonly dataFolder?: string | undefined;
  readonly compressedGenesis?: boolean | undefined;
  /** `geth init` would fail on existing data, so it runs only on an empty volume. */
  readonly initializesOnce?: boolean | undefined;
}

const data = ({ dataFolder }: Pick<GethPlan, 'dataFolder'>): VolumeMount => ({
  name: 'data',
  mountPath: gethPaths.data,
  subPath: dataFolder || undefined,
});
const tmp: VolumeMount = { name: 'geth-tmp', mountPath: '/tmp' };

/** Disables Tessera. Without the value `ignore`, geth would try to connect to whatever `PRIVATE_CONFIG` names. */
const NO_TESSERA: readonly EnvVar[] = [{ name: 'PRIVATE_CONFIG', value: 'ignore' }];

/**
 * Flags for a brief first run without peers, done after `geth init` on a volume without blocks. GoQuorum 24.4.1 sorts
 * the validators differently in its first run than in later ones (docs/consensus-safety.md, "Proposer order"), so this
 * makes a new node expect the same proposers as restarted nodes. A failure is ignored: geth refuses to run without
 * Tessera if the genesis has privacy enhancements.
 */
export function firstRunFlags(datadir: string, chainId: number): string[] {
  return [
    ...['--datadir', datadir],
    ...['--networkid', String(chainId)],
    ...['--nodiscover', '--maxpeers', '0', '--port', '0', '--ipcdisable'],
    ...['--gcmode', 'archive', '--cache', '16', '--verbosity', '1'],
    ...['--exec', 'istanbul.getValidators()', 'console'],
  ];
}

/** Marker that exists from before the first `geth init` until the first run ends, so an interrupted run is repeated. */
const FIRST_RUN_DUE = `${gethPaths.data}/geth/first-run-due`;

function firstRun(chainId: number): string[] {
  const run = firstRunFlags(gethPaths.data, chainId).map((flag) => (/[()]/.test(flag) ? `'${flag}'` : flag));
  return [
    `{ [ -d ${gethPaths.data}/geth/chaindata ] || { mkdir -p ${gethPaths.data}/geth && touch ${FIRST_RUN_DUE}; }; }`,
    `{ [ ! -e ${FIRST_RUN_DUE} ] || { geth "$@" && { geth ${run.join(' ')}; rm ${FIRST_RUN_DUE}; }; }; }`,
  ];
}

/** Key of ConfigMap `<node>-peers`. While it exists, a new pod does not start geth, but its gateway runs and can decrypt Tessera's keys. */
export const HOLD_FILE = 'tessera-hold';
/** A separate mount from `gethPaths.peers`, where the first run would find peers. */
const HOLD_FOLDER = '/config/hold';

/** Waits until the hold file is removed. The trap is needed because PID 1 ignores signals that have no handler. */
export const WAIT_FOR_TESSERA = `trap 'exit 1' TERM && while [ -e ${HOLD_FOLDER}/${HOLD_FILE} ]; do sleep 1; done`;

/**
 * Builds the init container that runs `geth init`. Without it, geth would write the mainnet genesis and ruin the
 * volume. Repeating it with the same genesis changes nothing. It also links the peer lists to a mounted ConfigMap, so
 * that they can be updated.
 */
export function genesisInit(
  plan: Pick<
    GethPlan,
    'image' | 'environment' | 'dataFolder' | 'chainId' | 'compressedGenesis' | 'initializesOnce' | 'tesseraUrl'
  > &
    PermissionPlan,
): Container {
  const links = ['static-nodes.json', 'permissioned-nodes.json'].map(
    (file) => `ln -sfn ${gethPaths.peers}/${file} ${gethPaths.data}/${file}`,
  );
  const genesis = `${plan.compressedGenesis ? tmp.mountPath : gethPaths.genesis}/genesis.json`;
  const unpack = plan.compressedGenesis
    ? [`gunzip -c ${gethPaths.genesis}/${COMPRESSED_GENESIS_KEY} > ${genesis}`]
    : [];
  const usesTessera = plan.tesseraUrl !== undefined;
  return {
    name: 'genesis-init',
    image: plan.image,
    imagePullPolicy: 'IfNotPresent',
    command: hardenedCommand(plan.initializesOnce ? 'true' : 'geth', [
      ...(usesTessera ? [WAIT_FOR_TESSERA] : []),
      ...links,
      ...unpack,
      'unset HOME',
      ...firstRun(plan.chainId),
      ...permissionCommands(plan),
      transitionGuard(HOLD_FOLDER),
    ]),
    args: ['--datadir', gethPaths.data, 'init', genesis],
    env: [...NO_TESSERA, ...permissionVariables(plan)],
    ...REPORT_ERRORS,
    securityContext: containerSecurityContext(uids.geth),
    resources: containerResources(plan.compressedGenesis ? 'largeGenesis' : 'init', plan.environment),
    volumeMounts: [
      data(plan),
      { name: 'genesis', mountPath: gethPaths.genesis, readOnly: true },
      tmp,
      { name: 'peers', mountPath: HOLD_FOLDER, readOnly: true },
    ],
  };
}

const ADOPTED = '/adopt';

/** Copies validated chain data once, through a temporary directory, so that an interrupted copy starts over. */
export function dataCopy(plan: Pick<GethPlan, 'image' | 'environment'>, path: string): Container {
  const [target, partial] = [`${gethPaths.data}/geth/chaindata`, `${gethPaths.data}/geth/chaindata.partial`];
  const copy = [
    `rm -rf ${partial}`,
    `mkdir -p ${gethPaths.data}/geth`,
    `cp -R ${ADOPTED}/geth/chaindata ${partial}`,
    'sync',
    `mv ${partial} ${target}`,
  ].join(' && ');
  return {
    name: 'data-copy',
    image: plan.image,
    imagePullPolicy: 'IfNotPresent',
    command: watchedCommand('/bin/sh'),
    args: ['-c', `[ -d ${target} ] || { ${copy}; }`],
    ...REPORT_ERRORS,
    securityContext: containerSecurityContext(uids.geth),
    resources: containerResources('init', plan.environment),
    volumeMounts: [
      { name: 'data', mountPath: gethPaths.data },
      { name: 'adopt', mountPath: ADOPTED, readOnly: true, subPath: path || undefined },
    ],
  };
}

/**
 * The liveness probe checks, through the gateway, only that the RPC port accepts connections or that geth's start
 * advances. Checking the block age would restart every node when the network halts. Readiness is the gateway's probe.
 */
export function gethContainer(plan: GethPlan): Container {
  const member = plan.tesseraUrl !== undefined;
  const clean = `umask 077 && tr -cd 0-9a-fA-F < ${gethPaths.nodekey}/nodekey > ${gethPaths.cleanNodekey}/nodekey`;
  return {
    name: 'geth',
    image: plan.image,
    imagePullPolicy: 'IfNotPresent',
    command: hardenedCommand('geth', ['unset HOME', ...(plan.cleanNodeKey ? [`(${clean})`] : []), ...sealGuard(plan)]),
    args: gethFlags(plan),
    env: member ? undefined : NO_TESSERA,
    ...REPORT_ERRORS,
    securityContext: containerSecurityContext(uids.geth),
    resources: containerResources('geth', plan.environment, plan.resources),
    ports: [{ name: 'p2p', containerPort: ports.peer, protocol: 'TCP' }],
    // The hook lets the gateway drain its clients while geth still serves and seals. The gateway gets SIGTERM only
    // after geth has exited.
    lifecycle: { preStop: { httpGet: { path: '/prestop', port: ports.probes } } },
    livenessProbe: {
      httpGet: { path: '/livez/geth', port: ports.probes },
      initialDelaySeconds: 30,
      periodSeconds: 10,
      timeoutSeconds: 5,
      failureThreshold: 6,
    },
    volumeMounts: [
      data(plan),
      tmp,
      { name: 'keystore', mountPath: gethPaths.keystore, readOnly: true },
      { name: 'nodekey', mountPath: gethPaths.nodekey, readOnly: true },
      ...(plan.cleanNodeKey ? [{ name: 'nodekey-clean', mountPath: gethPaths.cleanNodekey }] : []),
      { name: 'peers', mountPath: gethPaths.peers, readOnly: true },
      ...(member ? [{ name: TESSERA_TLS_VOLUME, mountPath: gethPaths.ptmTls, readOnly: true }] : []),
    ],
  };
}
