import { consortiumSpec } from '@quorum-operator/common/api/consortium.ts';
import { quorumNodeSpec } from '@quorum-operator/common/api/quorum-node.ts';
import { type ImportedGenesis, parseImportedGenesis } from '@quorum-operator/common/ethereum/import.ts';
import { identityOfPublicKey, parseEnode } from '@quorum-operator/common/ethereum/node-key.ts';
import { isProposerOrderStable } from '@quorum-operator/common/ethereum/proposer-order.ts';
import { type CommandLine, integerFlag, isAlwaysSet } from './command-line.ts';
import { blocker, type Finding, warning } from './finding.ts';
import { extraArgs, flagFindings } from './flags.ts';
import { resolveGenesis } from './genesis.ts';
import { gethSettings } from './geth-settings.ts';
import { type ManifestFile, manifestFiles, type Target } from './manifests.ts';
import {
  idleValidators,
  networkIdFindings,
  nodeFindings,
  quorumFindings,
  RECOMMIT,
  recommitsWithin,
  unsupported,
  validatorsOf,
} from './network-checks.ts';
import type { Observation } from './observe.ts';
import { type Peer, resolvePeers } from './peers.ts';
import type { Deployment, PermissionContracts } from './permission-contracts.ts';
import { banFindings, bansOf, enforcement, isAdmitted, type PermissionOptions } from './permissioning.ts';
import { type Membership, type MovingNode, type PlacementOptions, placementFindings, placeNodes } from './placement.ts';

export interface PlanOptions extends Target, PlacementOptions, PermissionOptions {
  readonly genesis?: Uint8Array | undefined;
  /** Command line of the first observed node. */
  readonly commandLine?: CommandLine | undefined;
  /** `--block-period`, in seconds. */
  readonly declaredPeriod?: number | undefined;
}

export interface Plan {
  readonly findings: readonly Finding[];
  readonly moving: readonly MovingNode[];
  /** Empty when there is a blocker. */
  readonly files: readonly ManifestFile[];
  /** The RPC origin of each observed node, by address. */
  readonly origins?: ReadonlyMap<string | undefined, string>;
  /** RPC origins of the observed validators. Set only if the old validators need a longer recommit interval. */
  readonly raiseRecommitAt?: readonly string[] | undefined;
  /**
   * Whether old validators must restart before the move. A first restart changes their proposer order, so a moved
   * validator might never get its turn.
   */
  readonly restartFirst?: boolean | undefined;
  readonly deployment?: Deployment | undefined;
}

/** `nodes` must not be empty. `nowSeconds` is Unix time. */
export function planImport(
  nodes: readonly Observation[],
  contracts: PermissionContracts,
  options: PlanOptions,
  nowSeconds: number,
): Plan {
  const { commandLine, declaredPeriod } = options;
  const findings = [...unsupported(nodes, commandLine)];
  if (findings.length > 0) return { findings, moving: [], files: [] };

  const latest = nodes.reduce((best, node) => (node.head.number > best.head.number ? node : best));
  const resolved = resolveGenesis(options.genesis, nodes);
  const { deployment, findings: permissions } = enforcement(nodes, contracts, options);
  const bans = bansOf(options, deployment);
  const membership = membershipOf(nodes, options, resolved.genesis, (peer) => isAdmitted(peer, bans, deployment));
  const placement = placeNodes(membership, options);
  const { moving } = placement;
  const movesValidator = moving.some(({ role }) => role === 'Validator');
  const first = addressOf(nodes[0]!);
  const isValidator = first === undefined || membership.validators.includes(first);
  const { geth, findings: inferred } = resolved.genesis
    ? gethSettings({
        effective: resolved.genesis.effective,
        blocks: latest.blocks,
        commandLine,
        isValidator,
        movesValidator,
        declaredPeriod,
      })
    : { geth: {}, findings: [] };
  // Parse again with the derived flags, which affect timing and verdicts.
  const genesis = resolved.genesis && (parseImportedGenesis(resolved.genesis.json, geth) as ImportedGenesis);
  const settings = genesis?.consensus.findLast(({ block }) => block <= latest.head.number);
  const flagged = integerFlag(commandLine, 'networkid');
  const networkId =
    nodes.find((node) => node.networkId !== undefined)?.networkId ?? (flagged ? Number(flagged) : undefined);
  const raiseRecommit =
    movesValidator && recommitsWithin(settings?.requestTimeoutSeconds ?? 0, isValidator ? commandLine : undefined);
  const qbft = (settings?.algorithm ?? genesis?.algorithm) === 'QBFT';
  findings.push(
    ...resolved.findings,
    ...nodeFindings(nodes, settings, nowSeconds),
    ...networkIdFindings(networkId, commandLine),
    ...quorumFindings(membership, placement),
    ...(raiseRecommit && qbft ? [RECOMMIT] : []),
    ...placementFindings(membership, placement, options),
    ...permissions,
    ...banFindings(placement, bans, deployment, options),
    ...flagFindings(commandLine, first === undefined || moving.some(({ address }) => address === first)),
    ...(genesis ? verdictFindings(genesis, moving) : []),
    ...inferred,
  );
  if (!genesis || networkId === undefined || isBlocked(findings)) return { findings, moving, files: [] };
  const files = manifestFiles(options, {
    ...placement,
    genesis,
    networkId,
    geth,
    extraArgs: extraArgs(commandLine),
    permissionConfig: deployment?.config,
    bans,
  });
  findings.push(...schemaFindings(files));
  const origins = nodes
    .filter((node) => membership.validators.includes(addressOf(node) ?? ''))
    .map(({ origin }) => origin);
  return {
    findings,
    moving,
    files: isBlocked(findings) ? [] : files,
    origins: new Map(nodes.map((node) => [addressOf(node), node.origin])),
    deployment,
    raiseRecommitAt: raiseRecommit ? origins : undefined,
    restartFirst: qbft && movesValidator && !isProposerOrderStable(membership.validators),
  };
}

const isBlocked = (findings: readonly Finding[]): boolean => findings.some(({ kind }) => kind === 'blocker');

function addressOf({ enode, address }: Observation): string | undefined {
  const publicKey = parseEnode(enode ?? '')?.publicKey;
  return publicKey ? identityOfPublicKey(publicKey).address : address;
}

function membershipOf(
  nodes: readonly Observation[],
  { peers, commandLine }: PlanOptions,
  genesis: ImportedGenesis | undefined,
  admits: (peer: Peer) => boolean,
): Membership {
  const newestFirst = nodes.toSorted((a, b) => b.head.number - a.head.number);
  const witness = newestFirst.find((node) => node.validators) ?? newestFirst[0]!;
  const tesseraFlag = isAlwaysSet(commandLine, 'ptm.url') || isAlwaysSet(commandLine, 'ptm.socket');
  const known = resolvePeers(nodes, peers);
  return {
    peers: known,
    refused: known.filter((peer) => !admits(peer)).map(({ address }) => address),
    validators: validatorsOf(witness),
    idle: idleValidators(witness, genesis),
    observed: new Map(
      nodes.flatMap((node, index) => {
        const address = addressOf(node);
        return address ? [[address, (index === 0 && tesseraFlag) || node.usesTessera] as const] : [];
      }),
    ),
  };
}

function* verdictFindings({ verdicts, effective }: ImportedGenesis, moving: readonly MovingNode[]): Generator<Finding> {
  for (const { setting, verdict, message } of verdicts) {
    if (verdict === 'Fatal') yield blocker('genesis-fatal', `Genesis ${setting}: ${message}.`);
    if (verdict === 'Risky') yield warning('genesis-risky', `Genesis ${setting}: ${message}.`);
  }
  const without = moving.filter(({ tessera }) => !tessera).map(({ address }) => address);
  if (effective.requiresTessera && without.length > 0)
    yield blocker(
      'tessera-required',
      `With this genesis, geth does not start without Tessera, and these nodes would have none: ${without.join(', ')}. The warning about privacy enhancements names the remedy.`,
    );
}

/** A network can exceed the limits of the API, for example with more than 64 validators. */
function schemaFindings(files: readonly ManifestFile[]): Finding[] {
  const problems = files
    .flatMap(({ objects }) => objects)
    .filter((object) => object.kind === 'Consortium' || object.kind === 'QuorumNode')
    .flatMap(({ kind, spec }) => {
      const issues = (kind === 'Consortium' ? consortiumSpec : quorumNodeSpec).safeParse(spec).error?.issues;
      return (issues ?? []).map(({ path, message }) => `${kind} ${['spec', ...path].join('.')}: ${message}`);
    });
  return [...new Set(problems)].map((problem) => blocker('manifest-invalid', `The API would reject ${problem}.`));
}
