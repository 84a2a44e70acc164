import { ports, uids } from '@quorum-operator/common/base/names.ts';
import { COMPRESSED_GENESIS_KEY } from '@quorum-operator/common/ethereum/genesis-file.ts';
import { MANAGER_TLS_VOLUME } from '../../../domain/tessera/node-link.ts';
import { hardenedCommand } from '../../../domain/workload/hardened-command.ts';
import { REPORT_ERRORS } from '../../../domain/workload/log-error.ts';
import { containerResources, type Environment, type ResourceRequirements } from '../../../domain/workload/resources.ts';
import { containerSecurityContext } from '../../../domain/workload/security.ts';
import type { VolumeMount } from '../../../domain/workload/sidecar.ts';
import { type GethFlagOptions, gethFlags, gethPaths } from './geth-flags.ts';

export interface GethPlan extends GethFlagOptions {
  readonly image: string;
  readonly environment: Environment;
  readonly resources?: ResourceRequirements | undefined;
  /** Folder of the volume that is geth's data directory; its root when absent. */
  readonly dataFolder?: string | undefined;
  readonly compressedGenesis?: boolean | undefined;
  /** `geth init` would fail on existing data, so it runs only on an empty volume. */
  readonly initializesOnce?: boolean | undefined;
}

const data = ({ dataFolder }: Pick<GethPlan, 'dataFolder'>): VolumeMount & { readonly subPath?: string } => ({
  name: 'data',
  mountPath: gethPaths.data,
  ...(dataFolder ? { subPath: dataFolder } : {}),
});
const tmp: VolumeMount = { name: 'geth-tmp', mountPath: '/tmp' };

/** No transaction manager: without the word `ignore` geth would look for one where the environment says. */
const NO_TRANSACTION_MANAGER = [{ name: 'PRIVATE_CONFIG', value: 'ignore' }];

/**
 * What a volume without blocks gets after `geth init`: a first run of a second or two, without peers. In its first run GoQuorum 24.4.1 sorts the validators in
 * another order than in all later ones (docs/consensus-safety.md, "Who proposes"); after this one a new node expects the same proposers as those that were
 * restarted. It is left out on data with blocks, which has had its first run. A failure is no reason to keep the node from starting: geth refuses to run without a
 * transaction manager where the genesis has privacy enhancements.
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

/** Is there from before the first `geth init` until the first run has ended, so that an interrupted one is made again. */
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
/** Not `gethPaths.peers`, where the first run would find peers. */
const HOLD_FOLDER = '/config/hold';

/** The shell is PID 1, which ignores a signal that it has no handler for. */
export const WAIT_FOR_TESSERA = `trap 'exit 1' TERM && while [ -e ${HOLD_FOLDER}/${HOLD_FILE} ]; do sleep 1; done`;

/**
 * `geth init` as a hard precondition: a start without it writes the main net's genesis and poisons the volume for good.
 * With the same genesis it changes nothing. The peer lists become links into a mounted ConfigMap, so they can change.
 */
export function genesisInit(
  plan: Pick<
    GethPlan,
    | 'image'
    | 'environment'
    | 'dataFolder'
    | 'chainId'
    | 'compressedGenesis'
    | 'initializesOnce'
    | 'transactionManagerUrl'
  >,
): Record<string, unknown> {
  const links = ['static-nodes.json', 'permissioned-nodes.json'].map(
    (file) => `ln -sfn ${gethPaths.peers}/${file} ${gethPaths.data}/${file}`,
  );
  const genesis = `${plan.compressedGenesis ? tmp.mountPath : gethPaths.genesis}/genesis.json`;
  const unpack = plan.compressedGenesis
    ? [`gunzip -c ${gethPaths.genesis}/${COMPRESSED_GENESIS_KEY} > ${genesis}`]
    : [];
  const usesTessera = plan.transactionManagerUrl !== undefined;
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
    ]),
    args: ['--datadir', gethPaths.data, 'init', genesis],
    env: NO_TRANSACTION_MANAGER,
    ...REPORT_ERRORS,
    securityContext: containerSecurityContext(uids.geth),
    resources: containerResources(plan.compressedGenesis ? 'largeGenesis' : 'init', plan.environment),
    volumeMounts: [
      data(plan),
      { name: 'genesis', mountPath: gethPaths.genesis, readOnly: true },
      tmp,
      ...(usesTessera ? [{ name: 'peers', mountPath: HOLD_FOLDER, readOnly: true }] : []),
    ],
  };
}

/** Where the data of the other node is mounted, read-only. */
const ADOPTED = '/adopt';

/**
 * Copies chain data that was proved to be that of this network, once: a copy that was interrupted is made anew, and one that is complete gets its
 * name in one step.
 */
export function dataCopy(plan: Pick<GethPlan, 'image' | 'environment'>, path: string): Record<string, unknown> {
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
    command: hardenedCommand('/bin/sh'),
    args: ['-c', `[ -d ${target} ] || { ${copy}; }`],
    ...REPORT_ERRORS,
    securityContext: containerSecurityContext(uids.geth),
    resources: containerResources('init', plan.environment),
    volumeMounts: [
      { name: 'data', mountPath: gethPaths.data },
      { name: 'adopt', mountPath: ADOPTED, readOnly: true, ...(path === '' ? {} : { subPath: path }) },
    ],
  };
}

/**
 * geth itself. Its liveness asks the door whether the RPC port accepts connections, and never looks at the age of the last
 * block: a halt of the network would restart every node of it. Whether the node serves is the door's readiness.
 */
export function gethContainer(plan: GethPlan): Record<string, unknown> {
  const member = plan.transactionManagerUrl !== undefined;
  const clean = `umask 077 && tr -cd 0-9a-fA-F < ${gethPaths.nodekey}/nodekey > ${gethPaths.cleanNodekey}/nodekey`;
  return {
    name: 'geth',
    image: plan.image,
    imagePullPolicy: 'IfNotPresent',
    command: hardenedCommand('geth', ['unset HOME', ...(plan.cleanNodeKey ? [`(${clean})`] : [])]),
    args: gethFlags(plan),
    ...(member ? {} : { env: NO_TRANSACTION_MANAGER }),
    ...REPORT_ERRORS,
    securityContext: containerSecurityContext(uids.geth),
    resources: containerResources('geth', plan.environment, plan.resources),
    ports: [{ name: 'p2p', containerPort: ports.peer, protocol: 'TCP' }],
    // The gateway moves its clients away while geth still serves and seals. It gets SIGTERM only after geth has exited.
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
      ...(member ? [{ name: MANAGER_TLS_VOLUME, mountPath: gethPaths.ptmTls, readOnly: true }] : []),
    ],
  };
}
