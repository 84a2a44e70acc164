import { BEFORE_RECREATING } from '@quorum-operator/common/api/common.ts';
import type { ConsortiumSpec } from '@quorum-operator/common/api/consortium.ts';
import { permissionsInForce } from '@quorum-operator/common/api/permissioning.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import {
  type SettingDifference,
  settingDifferences,
} from '@quorum-operator/common/ethereum/configuration-differences.ts';
import {
  effectiveConfiguration,
  withoutTesseraRequirement,
} from '@quorum-operator/common/ethereum/effective-configuration.ts';
import { cleanGenesis } from '@quorum-operator/common/ethereum/genesis-file.ts';
import { canonicalJson, type Json } from '@quorum-operator/common/ethereum/genesis-json.ts';
import { UNSUPPORTED } from '@quorum-operator/common/ethereum/import-verdicts.ts';
import { isObject, type JsonObject, member } from '@quorum-operator/common/ethereum/json-members.ts';
import type { DataReport } from '../../../domain/chain-data/report.ts';
import type { AdoptionVerdict } from '../adoption-verdict.ts';
import type { NodeObservation } from '../observation.ts';

/** A leftover StatefulSet of a deleted node with the same name does not count. */
export function wasStarted({ node, statefulSet }: Pick<NodeObservation, 'node' | 'statefulSet'>): boolean {
  const owner = statefulSet?.metadata.ownerReferences?.find(({ kind }) => kind === node.kind);
  return statefulSet !== undefined && (owner === undefined || owner.uid === node.metadata.uid);
}

const MAX_DIFFERENCES = 5;
const MAX_VALUE_LENGTH = 120;

const CORRECTABLE = "The Consortium's spec.genesis.import can be corrected until a node has started on it.";

/**
 * Compares adopted data with the declared genesis. Block 0 is compared by hash. Settings are compared one by one,
 * because no hash covers them and `geth init` silently overwrites most of them.
 * @param genesis contents of the node's genesis.json
 */
export function evaluateAdoption(report: DataReport, genesis: string): AdoptionVerdict {
  const refused = (message: string): AdoptionVerdict => ({
    kind: 'refused',
    message: `${message} Nothing was written.`,
  });
  const detail = report.detail === undefined ? '' : ` (${report.detail.slice(0, 256)})`;
  switch (report.state) {
    case 'invalid':
      return refused(`geth init rejects the declared genesis${detail}. ${CORRECTABLE}`);
    case 'raft':
      return refused(
        `The data is from a Raft node: it contains a raft-wal or raft-snap directory. ${UNSUPPORTED.Raft}.`,
      );
    case 'empty':
      return refused(
        `The volume has no geth/chaindata directory${detail}. spec.adopt is immutable, so recreate the QuorumNode with spec.adopt.path set to geth's --datadir, or without spec.adopt to sync from peers. ${BEFORE_RECREATING}.`,
      );
    case 'unreadable':
      return refused(
        `The chain data cannot be opened${detail}. The files must be readable by user and group 10001, and geth must have shut down cleanly.`,
      );
    case 'used':
      return {
        kind: 'used',
        message:
          'Another process has the chain data open. Stop the geth process that uses it. Running two nodes with the same key endangers the network.',
      };
    case 'other':
      return refused(
        `The data is from another network: its block 0 has hash ${report.found ?? 'unknown'}, but the declared genesis has hash ${report.declared ?? 'unknown'}. ${CORRECTABLE}`,
      );
    case 'read':
      return evaluateSettings(report, genesis, refused);
  }
}

/** Explains how the node would lose the permission contracts or the bans of its data. A copy has only the chain. */
export function lostPermissions(
  { contractPermissions, permissionInterface, bans }: DataReport,
  mode: 'InPlace' | 'Copy',
  spec: Pick<ConsortiumSpec, 'permissionConfig' | 'disallowedNodes'> | undefined,
): string | undefined {
  const declared = permissionsInForce(spec)?.interfaceAddress.toLowerCase();
  if (declared && permissionInterface && declared !== permissionInterface)
    return `permission-config.json in the data has interfaceAddress ${permissionInterface}, but spec.permissionConfig of the Consortium has ${declared}. Correct the Consortium.`;
  if (mode === 'InPlace') return undefined;
  if (contractPermissions && !spec?.permissionConfig)
    return "The data contains permission-config.json, and a node without that file can fork the chain. Copy the file's content to spec.permissionConfig of the Consortium.";
  if (bans && !spec?.disallowedNodes)
    return 'The data contains bans in disallowed-nodes.json. Copy them to spec.disallowedNodes of the Consortium, or set that field to [] to lift them.';
  return undefined;
}

function evaluateSettings(
  report: DataReport,
  genesis: string,
  refused: (message: string) => AdoptionVerdict,
): AdoptionVerdict {
  const stored = parseObject(report.config ?? '');
  if (!stored) return refused('The chain configuration in the data is corrupt, or too large for the Job to report.');
  const config = member(parseObject(cleanGenesis(genesis)) ?? {}, 'config');
  if (!isObject(config)) return refused(`The declared genesis has no "config" object. ${CORRECTABLE}`);
  const problem = settingsProblem(config, stored, report.transitions);
  if (problem) return refused(problem);
  const head = report.head ?? 0;
  const permissions = report.contractPermissions
    ? ' The data contains permission-config.json, so the network uses contract permissioning.'
    : '';
  return {
    kind: 'fits',
    genesisHash: report.declared!,
    head,
    message: `The chain data belongs to this network and reaches block ${head}.${permissions}`,
  };
}

function settingsProblem(
  declared: JsonObject,
  stored: JsonObject,
  omitted: DataReport['transitions'],
): string | undefined {
  if (omitted === 'other')
    return `Block 0 matches, but the transitions in the data differ from the declared genesis, or an older GoQuorum stored them in another format. They are too large to show here. Compare them using admin_nodeInfo. If they are equal, run geth init from GoQuorum 24.4.1 on the data. ${CORRECTABLE}`;
  const { config: found, section } = effectiveConfiguration(
    omitted ? { ...stored, transitions: member(declared, 'transitions') } : stored,
  );
  if (section === 'clique') return `The data is from a Clique node. ${UNSUPPORTED.Clique}.`;
  if (section === undefined)
    return `The chain configuration in the data has no qbft, ibft or istanbul section, which indicates a Raft network. ${UNSUPPORTED.Raft}.`;
  const differences = settingDifferences(declared, found);
  if (differences.length === 0 || settingDifferences(declared, withoutTesseraRequirement(found)).length === 0)
    return undefined;
  const more = differences.length > MAX_DIFFERENCES ? [`and ${differences.length - MAX_DIFFERENCES} more`] : [];
  const list = [...differences.slice(0, MAX_DIFFERENCES).map(describeDifference), ...more].join('; ');
  return `Block 0 matches, but these settings in the data differ from the declared genesis: ${list}. ${CORRECTABLE}`;
}

function describeDifference({ setting, declared, found }: SettingDifference): string {
  const show = (value: Json): string => {
    const text = value === null ? 'none' : canonicalJson(value);
    return text.length > MAX_VALUE_LENGTH ? `${text.slice(0, MAX_VALUE_LENGTH)}...` : text;
  };
  return `${setting} (declared ${show(declared)}, found ${show(found)})`;
}

function parseObject(text: string): JsonObject | undefined {
  const value = parseJson(text);
  return isObject(value) ? value : undefined;
}
