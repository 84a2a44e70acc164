import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { idOf } from './network.ts';

/** Names each record in a status that must last as long as its resource. */
function recordsOf({ status = {} }: Manifest): string[] {
  const { genesis, validators = [], transitions = [], address, lastStop, publicKeys = [], token } = status;
  return [
    genesis?.sha256 && `genesis ${genesis.sha256}`,
    ...validators.map((validator: Manifest) => `validator ${validator.address}`),
    ...transitions.map(({ block }: Manifest) => `transition ${block}`),
    address && `address ${address}`,
    // No pod runs, so no head is ever verified.
    lastStop?.headVerified === false && 'unverified head',
    ...publicKeys.map((key: string) => `key ${key}`),
    token?.serial && `token ${token.serial}`,
  ].filter(Boolean);
}

/** Checks that a resource's height never falls, and that no record vanishes from its status. */
export class Records {
  readonly #last = new Map<string, Manifest>();

  /** Returns the violations since the resource was last observed. */
  observe(resource: Manifest): string[] {
    const before = this.#last.get(resource.metadata.uid) ?? resource;
    this.#last.set(resource.metadata.uid, resource);
    const [from, to] = [before, resource].map(({ status }) => status?.highestBlock?.number ?? 0);
    const lost = recordsOf(before).filter((record) => !recordsOf(resource).includes(record));
    return [
      ...(to < from ? [`the height of ${idOf(resource)} fell from ${from} to ${to}`] : []),
      ...lost.map((record) => `${idOf(resource)} lost its record of ${record}`),
    ];
  }
}
