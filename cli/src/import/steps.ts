import { isIP } from 'node:net';
import { join } from 'node:path';
import { objectNames, uids } from '@quorum-operator/common/base/names.ts';
import { Interface } from 'ethers';
import { FIRST_FILE, fileOf, namespaceOf, type Target } from './manifests.ts';
import { CONNECTION_ALLOWED, OTHER_IP } from './permission-contracts.ts';
import type { MovingNode } from './placement.ts';
import type { Plan } from './plan.ts';

export interface Step {
  readonly title: string;
  readonly node?: string;
  /** Manual actions to take before or while running the commands. */
  readonly instructions: readonly string[];
  /** POSIX shell commands. */
  readonly commands: readonly string[];
}

const quote = (word: string): string => (/^[\w./:=@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

function curl(origin: string, method: string, ...params: unknown[]): string {
  const call = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params });
  return `curl -sS -H 'content-type: application/json' -d ${quote(call)} ${quote(origin)}`;
}

export function stepsOf(target: Target, plan: Plan, directory: string): Step[] {
  const { moving, raiseRecommitAt, restartFirst } = plan;
  // Client-side apply copies each object into an annotation, which is limited to 256 KiB.
  const apply = (file: string): string => `kubectl apply --server-side -f ${quote(join(directory, file))}`;
  return [
    ...ipCheckStep(plan),
    {
      title: 'Declare the network',
      instructions: [
        `Install the operator first. Namespace ${namespaceOf(target)} must not contain other workloads.`,
        'Apply the files one at a time, in order. Each contains the whole Consortium, so an earlier file undoes later ones.',
        'This step stops and starts no node. Read the genesis verdicts before you continue.',
      ],
      commands: [
        apply(FIRST_FILE),
        `kubectl wait consortium/${target.name} --for=jsonpath='{.status.genesis.sha256}' --timeout=5m`,
        `kubectl get consortium ${target.name} -o jsonpath='{.status.genesis.verdicts}'`,
      ],
    },
    ...(raiseRecommitAt ? [recommitStep(raiseRecommitAt)] : []),
    ...(restartFirst ? [RESTART_STEP] : []),
    ...moving.flatMap((node, index) => nodeSteps(target, plan, node, apply(fileOf(node, index)))),
    {
      title: 'Add an HsmSigner and send a transaction',
      instructions: [
        `Create an HsmSigner in namespace ${namespaceOf(target)} (docs/hsm.md). Set spec.signerRef on a node, or give the signer placement: Deployment.`,
        'Point your applications to the gateway, which requires TLS and a token, and allow them as clients.',
        'Enrol a user (docs/users.md), then call eth_sendTransaction at the gateway (docs/transactions.md).',
      ],
      commands: [`kubectl quorum status ${target.name}`],
    },
  ];
}

const RESTART_STEP: Step = {
  title: 'Restart the old validators that are in their first run',
  instructions: [
    'With these addresses, GoQuorum changes the proposer order at the first restart, and a restarted validator may propose nothing until the others have restarted (docs/consensus-safety.md).',
    'Restart each one that has never been restarted, one at a time, with --miner.recommit 10m. Blocks are slower until the last one is done.',
  ],
  commands: [],
};

function ipCheckStep({ deployment, moving, origins }: Plan): Step[] {
  if (!deployment?.boundToIp) return [];
  const { config, nodes, boundToIp } = deployment;
  const abi = new Interface([`function ${CONNECTION_ALLOWED}`]);
  const data = abi.encodeFunctionData('connectionAllowed', [boundToIp.publicKey, OTHER_IP, 0]);
  const [origin = ''] = origins?.values() ?? [];
  const ip = moving.length === 1 && nodes.find(({ publicKey }) => publicKey === moving[0]!.publicKey)?.ip;
  return [
    {
      title: "Remove the check of peers' IP addresses from the permission contracts",
      instructions: [
        `The guardian of ${config.upgrdableAddress} installs a PermissionsImplementation that checks node IDs only (docs/permissioning.md#v2-and-ip-addresses). No node restarts.`,
        'The command returns once the check is gone. Add any URL path and credentials. Stop no node before then.',
        ...(ip && isIP(ip)
          ? [`Only one node moves, so you can skip this step if its connections leave the cluster from ${ip}.`]
          : []),
      ],
      commands: [
        `until ${curl(origin, 'eth_call', { to: config.interfaceAddress, data }, 'latest')} | grep -q '"0x0*1"'; do sleep 1; done`,
      ],
    },
  ];
}

function recommitStep(origins: readonly string[]): Step {
  return {
    title: 'Raise the recommit interval of the old validators',
    instructions: [
      'Call miner_setRecommitInterval with 600000 on every old validator, including those of other members. Add any URL path and credentials.',
      'The call needs the miner API and lasts until geth restarts. Alternatively, start geth with --miner.recommit 10m.',
    ],
    commands: origins.map((origin) => curl(origin, 'miner_setRecommitInterval', 600_000)),
  };
}

/**
 * Builds the wait for a moved validator's first proposal by polling a remaining old node. The Sealing condition is not
 * enough: it can be True before that first turn.
 */
function proposalCheck({ moving, origins }: Plan, node: MovingNode): Pick<Step, 'instructions' | 'commands'> {
  const stopped = moving.slice(0, moving.indexOf(node) + 1).map(({ address }) => address);
  const [, origin] = [...(origins ?? [])].find(([address]) => address && !stopped.includes(address)) ?? [];
  const rule = `Before you stop another validator, wait until ${node.address} has proposed a block`;
  if (!origin) return { instructions: [`${rule}. istanbul_status on any node counts its blocks.`], commands: [] };
  const author = quote(`"Author": *"${node.address}"`);
  return {
    instructions: [`${rule}. The last command does that. Add any URL path and credentials.`],
    commands: [`until ${curl(origin, 'istanbul_getSignersFromBlock')} | grep -qi ${author}; do sleep 1; done`],
  };
}

function nodeSteps(target: Target, plan: Plan, node: MovingNode, apply: string): Step[] {
  const { name, address, publicKey, claimName, role, tessera } = node;
  const namespace = namespaceOf(target);
  const origin = plan.origins?.get(address);
  const proposal = role === 'Validator' ? proposalCheck(plan, node) : undefined;
  const keyFile = `${name}.nodekey`;
  const wait = (condition: string): string =>
    `kubectl wait quorumnode/${name} -n ${namespace} --for=condition=${condition} --timeout=30m`;
  return [
    {
      title: `Store the node key of ${name}`,
      node: name,
      instructions: [
        `Copy the key of ${address}${origin ? ` at ${origin}` : ''} (geth/nodekey in its data directory, or its --nodekey file) to ${keyFile}.`,
        `If you have bootnode, check that "bootnode -nodekey ${keyFile} -writeaddress" starts with ${publicKey.slice(0, 16)}. Delete the copy afterwards.`,
      ],
      commands: [
        `kubectl create secret generic ${objectNames.nodeKey(name)} -n ${namespace} --from-file=nodekey=${keyFile}`,
      ],
    },
    {
      title: `Stop the old node ${address} and provide its data`,
      node: name,
      instructions: [
        'Disable automatic restarts, stop geth with SIGTERM, and wait until it exits. One key must never run twice.',
        `Create PersistentVolumeClaim ${claimName} with the data directory ${target.dataPath ? `in ${target.dataPath}` : 'at its root'}, owned by ${uids.geth}:${uids.geth} (docs/import.md).`,
        ...(tessera
          ? [
              `Move its Tessera keys and database to TesseraNode ${tessera} (docs/import-tessera.md).`,
              'Add its Tessera peers to remote.tesseraUrls of the Consortium (docs/exposure.md).',
            ]
          : []),
      ],
      commands: [
        `kubectl get pvc ${claimName} -n ${namespace}`,
        ...(tessera ? [`kubectl get tesseranode ${tessera} -n ${namespace}`] : []),
      ],
    },
    {
      title: `Start ${name}`,
      node: name,
      instructions: [
        'A long chain can take more than 30 minutes to start. Repeat a wait that times out.',
        ...(proposal?.instructions ?? []),
      ],
      commands: [apply, wait('Ready'), ...(proposal ? [wait('Sealing'), ...proposal.commands] : [])],
    },
  ];
}
