import { isIP } from 'node:net';
import { ORGANIZATION_NAME_LENGTH } from '@quorum-operator/common/api/common.ts';
import { abridged, blocker, type Finding, unseen, warning } from './finding.ts';
import type { Peer, PeerOptions } from './peers.ts';

/** Every key is a node address in lower case. */
export interface PlacementOptions {
  readonly organization: string;
  /** When empty, all validators and all nodes given by `--rpc` move. */
  readonly move: ReadonlySet<string>;
  /** Organization of each node that stays. */
  readonly stay: ReadonlyMap<string, string | undefined>;
  readonly names: ReadonlyMap<string, string>;
  /** The name of a TesseraNode, or `none`. */
  readonly tessera: ReadonlyMap<string, string>;
  readonly cidrs: readonly string[];
  readonly peers: PeerOptions;
}

export interface PlacedNode extends Peer {
  readonly role: 'Validator' | 'Member';
  /** The remote organization that lists the node while it runs outside the cluster. */
  readonly organization: string;
}

export interface MovingNode extends PlacedNode {
  readonly name: string;
  readonly claimName: string;
  readonly tessera: string | undefined;
}

export interface Placement {
  /** In moving order. */
  readonly moving: readonly MovingNode[];
  readonly staying: readonly PlacedNode[];
  /** False for members of somebody else's network that do not reach every validator. Their Consortium lists none. */
  readonly listsValidators: boolean;
}

export interface Membership {
  readonly peers: readonly Peer[];
  readonly validators: readonly string[];
  /** Validators that have not proposed recently. */
  readonly idle: readonly string[];
  /** Whether each node given by `--rpc` uses Tessera, by address. */
  readonly observed: ReadonlyMap<string, boolean | undefined>;
  /** Nodes that are banned, or that the permission contracts do not approve. */
  readonly refused: readonly string[];
}

/** The limit of `spec.validators`. */
const MAX_VALIDATORS = 64;

export function placeNodes(membership: Membership, options: PlacementOptions): Placement {
  const { peers, validators, idle, observed, refused } = membership;
  const before = `${options.organization.slice(0, ORGANIZATION_NAME_LENGTH - '-before'.length)}-before`;
  const moving: MovingNode[] = [];
  const staying: PlacedNode[] = [];
  const isChosen = (address: string): boolean =>
    options.move.size > 0 ? options.move.has(address) : validators.includes(address) || observed.has(address);
  for (const peer of peers) {
    const { address } = peer;
    const role = validators.includes(address) ? 'Validator' : 'Member';
    if (!isChosen(address) || options.stay.has(address)) {
      staying.push({ ...peer, role, organization: options.stay.get(address) ?? 'other-members' });
      continue;
    }
    const name = options.names.get(address) ?? `${role.toLowerCase()}-${address.slice(2, 10)}`;
    const tessera = options.tessera.get(address);
    moving.push({
      ...peer,
      role,
      organization: before,
      name,
      claimName: `${name}-chain`,
      tessera: tessera === 'none' ? undefined : tessera,
    });
  }
  // Members and idle validators go first, because stopping them costs no vote.
  const rank = ({ role, address }: MovingNode): number => (role === 'Member' ? 0 : idle.includes(address) ? 1 : 2);
  const listsValidators =
    validators.some((address) => isChosen(address) && !options.stay.has(address)) ||
    (validators.length <= MAX_VALIDATORS &&
      validators.every((address) => staying.some((one) => one.address === address && isDialled(one))));
  // A validator that is left out of the list would be voted out.
  const listed = staying.filter((node) =>
    listsValidators
      ? node.role === 'Validator' || !refused.includes(node.address)
      : !node.permittedOnly && !refused.includes(node.address),
  );
  return { moving: moving.sort((a, b) => rank(a) - rank(b)), staying: listed, listsValidators };
}

const isDialled = ({ problem, permittedOnly }: Peer): boolean => !problem && !permittedOnly;

export function* placementFindings(
  membership: Membership,
  placement: Placement,
  options: PlacementOptions,
): Generator<Finding> {
  const { peers, validators, observed, refused } = membership;
  const { moving, staying, listsValidators } = placement;
  const named = [options.move, options.stay, options.names, options.tessera].flatMap((option) => [...option.keys()]);
  const member = [...observed.keys()].find((address) => !validators.includes(address));
  for (const address of new Set([...validators, ...observed.keys(), ...named])) {
    const isValidator = validators.includes(address);
    if (peers.some((peer) => peer.address === address) || (isValidator && !listsValidators)) continue;
    const alone = isValidator && member ? ` To move only your own member, give --move ${member}.` : '';
    yield blocker(
      'enode-unknown',
      `The enode of ${isValidator ? 'validator' : 'node'} ${address} is unknown. Give it with --peer ENODE or --static-nodes FILE, or add --rpc for a node with the admin API that is connected to it.${alone}`,
    );
  }
  if (listsValidators && validators.length > MAX_VALIDATORS)
    yield blocker(
      'too-many-validators',
      `The network has ${validators.length} validators, and a Consortium that runs one can list ${MAX_VALIDATORS}. Move members only, with --move.`,
    );
  if (!listsValidators && moving.length > 0) yield loneMember(staying, options.cidrs);
  if (moving.length === 0 && peers.length > 0)
    yield blocker('nothing-moves', 'No node is selected to move. Check --move and --stay.');
  const names = moving.map(({ name }) => name);
  if (new Set(names).size < names.length) yield blocker('duplicate-name', 'Two nodes have the same --node-name.');
  // Skip the first node: it is stopped before any node in the cluster could dial it.
  const dialled = [...moving.slice(1), ...staying].filter(({ address }) => !refused.includes(address));
  yield* reachability(dialled, options.cidrs, listsValidators);
  for (const node of moving) yield* tesseraFindings(node, observed.get(node.address), options.tessera);
  const hidden = moving.filter(({ address }) => observed.get(address) === undefined).map(({ address }) => address);
  if (hidden.length > 0)
    yield unseen(
      'nodes',
      `The peers and Tessera use of these moving nodes were not checked: ${hidden.join(', ')}. Add --rpc for each, or --stay for those that other members run.`,
    );
  if (options.peers.enodes.length === 0 && !options.peers.permitted?.length)
    yield unseen(
      'offline-peers',
      'RPC shows connected peers only, and moved nodes refuse every node that the Consortium does not list. Give static-nodes.json or permissioned-nodes.json as --static-nodes.',
    );
  if (staying.length > 0)
    yield warning(
      'peers-stay',
      `These nodes stay outside the cluster: ${abridged(staying.map(({ address }) => address))}. Moved nodes dial them, so their firewalls must admit the cluster's egress addresses. They can dial a moved node only if it has spec.exposure (docs/exposure.md). To move one of them, add its URL with --rpc.`,
    );
}

function loneMember(staying: readonly PlacedNode[], cidrs: readonly string[]): Finding {
  const bridges = staying.filter((node) => !node.problem && node.cidrs.length + cidrs.length > 0);
  return bridges.length > 0
    ? warning(
        'lone-member',
        `Only members move, and they do not reach every validator. The Consortium lists no validators, and blocks arrive through ${abridged(bridges.map(({ address }) => address))} (docs/join-network.md).`,
      )
    : blocker(
        'no-peers',
        'Moved nodes could dial no node that stays, so they would receive no blocks. Give a bridge node with --peer ENODE or --static-nodes FILE, and the range of a host name with --cidr.',
      );
}

function* reachability(
  nodes: readonly PlacedNode[],
  cidrs: readonly string[],
  needsValidators: boolean,
): Generator<Finding> {
  for (const node of nodes) {
    const { address, role, host, port, assumption } = node;
    const remedy = `--peer ${address}=HOST:PORT`;
    const kind = role === 'Validator' && needsValidators ? blocker : warning;
    const shared = nodes.some(
      (other) => other !== node && !other.problem && other.host === host && other.port === port,
    );
    const problem = node.problem ?? (shared ? `another node also has the address ${host}:${port}` : undefined);
    if (problem)
      yield kind(
        'peer-unreachable',
        `Moved nodes cannot dial ${role.toLowerCase()} ${address}: ${problem}. Give ${remedy} or --static-nodes FILE. If all nodes share a host, give --rpc for each and --peer-host HOST.`,
      );
    else if (node.cidrs.length + cidrs.length === 0)
      yield kind(
        'cidr-unknown',
        `The IP address of ${host} is unknown, so the NetworkPolicy would block connections to ${address}. Give its range with --cidr.`,
      );
    else if (assumption)
      yield unseen(
        'peer-address',
        `${address} is assumed at ${host}:${port}: ${assumption}. Correct it with ${remedy}.`,
      );
  }
  if (nodes.some(({ host }) => !isIP(host) && /\.svc(\.|$)/.test(host)))
    yield warning(
      'peers-in-kubernetes',
      'Some old nodes have Kubernetes Service names. These resolve only in their own cluster, and pod addresses change on restart. In the same cluster, give the pod range with --cidr and check that the network plugin applies ipBlock rules to pods. Otherwise give external addresses with --peer.',
    );
}

function* tesseraFindings(
  { address, role, tessera }: MovingNode,
  usesTessera: boolean | undefined,
  choices: PlacementOptions['tessera'],
): Generator<Finding> {
  if (role === 'Validator' && (tessera || (usesTessera && !choices.has(address))))
    yield blocker(
      'tessera',
      `Validator ${address} cannot keep Tessera: validators run without it, so its private state would stop updating. Give --tessera ${address}=none, and start a Member with a TesseraNode from a copy of its data (docs/import-tessera.md).`,
    );
  else if (usesTessera && !choices.has(address))
    yield blocker(
      'tessera',
      `Node ${address} uses Tessera and would miss private transactions without it. Give --tessera ${address}=NAME with the name of the TesseraNode that takes over its keys and database (docs/import-tessera.md), or --stay ${address}.`,
    );
  else if (usesTessera && !tessera)
    yield warning('tessera', `Node ${address} moves without Tessera, so its private state stops updating.`);
  if (usesTessera)
    yield warning(
      'contract-extension',
      `Node ${address} loses contract extension (quorumExtension_*), which needs an account in geth. Finish or cancel its open extensions before the move.`,
    );
}
