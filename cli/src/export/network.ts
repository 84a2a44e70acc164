import type { ConsortiumSpec } from '@quorum-operator/common/api/consortium.ts';
import { bannedKeys, permissionsInForce } from '@quorum-operator/common/api/permissioning.ts';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { validatorsInExtraData } from '@quorum-operator/common/ethereum/import.ts';
import { blockLines } from './accounts.ts';
import type { ExportFolder } from './folder.ts';
import { RpcFailure, type Source } from './source.ts';

async function optionalCall<T>(source: Source, method: string, ...params: unknown[]): Promise<T | undefined> {
  try {
    return await source.one<T>(method, ...params);
  } catch (error) {
    if (error instanceof RpcFailure) return undefined;
    throw error;
  }
}

/** Writes the validators and pending votes at the head, and every change of the set in the headers. */
export async function exportValidators(source: Source, folder: ExportFolder, head: number): Promise<void> {
  const at = hex(head);
  const current = await optionalCall<string[]>(source, 'istanbul_getValidators', at);
  const snapshot = await optionalCall<object>(source, 'istanbul_getSnapshot', at);
  const changes: { block: number; validators: string[] }[] = [];
  for await (const { block } of blockLines(folder)) {
    const validators = validatorsInExtraData('QBFT', block.extraData) ?? validatorsInExtraData('IBFT', block.extraData);
    if (validators && validators.join() !== changes.at(-1)?.validators.join()) {
      changes.push({ block: Number(block.number), validators });
    }
  }
  const content = { block: head, validators: current ?? changes.at(-1)?.validators ?? [], snapshot, changes };
  await folder.write('validators.json', [`${JSON.stringify(content, null, 2)}\n`]);
}

export async function exportPermissions(source: Source, folder: ExportFolder, members: unknown): Promise<void> {
  const lists = ['orgList', 'nodeList', 'roleList', 'acctList'];
  const found = await Promise.all(lists.map((list) => optionalCall<unknown>(source, `quorumPermission_${list}`)));
  const contract = Object.fromEntries(lists.flatMap((list, index) => (found[index] ? [[list, found[index]]] : [])));
  const content = { members: members ?? null, contract: Object.keys(contract).length > 0 ? contract : null };
  await folder.write('permissions.json', [`${JSON.stringify(content, null, 2)}\n`]);
}

/** Returns the files that geth reads from its data directory. Bans have no host, because geth panics if one does not resolve. */
export function permissionFiles(
  spec: Pick<ConsortiumSpec, 'permissionConfig' | 'disallowedNodes'> | undefined,
): Record<string, string> {
  const files = {
    'permission-config.json': permissionsInForce(spec),
    'disallowed-nodes.json': spec?.disallowedNodes && [...bannedKeys(spec)].map((key) => `enode://${key}`),
  };
  const present = Object.entries(files).filter(([, content]) => content !== undefined);
  return Object.fromEntries(present.map(([name, content]) => [name, `${JSON.stringify(content, null, 2)}\n`]));
}
