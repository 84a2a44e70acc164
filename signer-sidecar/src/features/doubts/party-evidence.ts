/** Reads what the chain, the ledger and Tessera know about the parties of private contracts (ADR 0083). */
import { isDeepStrictEqual } from 'node:util';
import { BoundedMap } from '@quorum-operator/common/base/bounded-map.ts';
import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import type { TesseraState } from '@quorum-operator/common/contracts/tessera-states.ts';
import type { PrivateRoute } from '../../adapters/geth/forward/private-route.ts';
import type { PrivateState } from '../../adapters/geth/forward/private-state.ts';
import {
  creationBlock,
  creationCandidates,
  digestsAt,
  recordedCreation,
} from '../../adapters/geth/private-creation.ts';
import type { Queries } from '../../adapters/store/store.ts';
import type { PayloadParties } from '../../adapters/tessera/client.ts';
import { cached } from '../../base/cached.ts';
import { readTesseraStates } from '../ledger/network-tesseras.ts';

const MAX_CONTRACTS = 10_000;
const MAX_PAYLOADS = 20_000;
const MAX_ACCOUNTS = 32;
const REFRESH_MS = 10_000;

/** The first and latest transaction of each account. The recursion skips from account to account in the index. */
const SENT = `FROM ledger_transactions WHERE kind = 'private' AND status = 1 AND "to" = $1`;
const SENDERS = `WITH RECURSIVE accounts (account) AS (
    (SELECT "from" ${SENT} ORDER BY "from" LIMIT 1)
    UNION ALL SELECT (SELECT "from" ${SENT} AND "from" > account ORDER BY "from" LIMIT 1) FROM accounts WHERE account IS NOT NULL)
  SELECT block::float8, index FROM (SELECT account FROM accounts LIMIT ${MAX_ACCOUNTS}) AS found, LATERAL (
    (SELECT block, index ${SENT} AND "from" = account ORDER BY block LIMIT 1)
    UNION (SELECT block, index ${SENT} AND "from" = account ORDER BY block DESC LIMIT 1)) AS ends`;
const CREATION = "SELECT block::float8 FROM ledger_transactions WHERE kind = 'private' AND contract = $1 LIMIT 1";

export interface KnownParties {
  /** Name of the TesseraNode that would send, and whose knowledge this is. */
  readonly tessera: string;
  readonly creation: PayloadParties | undefined;
  /** Keys of the other Tesseras that have sent transactions to the contract. */
  readonly senders: readonly string[];
}

interface Sources {
  readonly store: Queries;
  readonly state: PrivateState;
  readonly privates: PrivateRoute;
  readonly tesserasFile: string | undefined;
}

export class PartyEvidence {
  readonly tesseras: () => Promise<TesseraState[]>;
  readonly #sources: Sources;
  readonly #contracts = new BoundedMap<string, () => Promise<KnownParties>>(MAX_CONTRACTS);
  readonly #payloads = new BoundedMap<string, PayloadParties | null>(MAX_PAYLOADS);

  constructor(sources: Sources) {
    this.#sources = sources;
    const { tesserasFile } = sources;
    this.tesseras = cached(async () => (tesserasFile === undefined ? [] : readTesseraStates(tesserasFile)));
  }

  /**
   * @param contract lower case
   * @returns undefined unless the address is a private contract
   * @throws RpcError if the node or Tessera does not respond
   */
  async of(contract: string): Promise<KnownParties | undefined> {
    const { state, privates } = this.#sources;
    const tessera = privates.sendingTessera();
    if (tessera === undefined) return undefined;
    const key = `${tessera} ${contract}`;
    if (!this.#contracts.has(key)) {
      if ((await state.atParty(tessera, (node) => state.kindOf(contract, node))) !== 'private') return undefined;
      if (!this.#contracts.has(key)) this.#contracts.set(key, this.#reader(tessera, contract));
    }
    return this.#contracts.get(key)!();
  }

  #reader(tessera: string, contract: string): () => Promise<KnownParties> {
    let creation: PayloadParties | undefined;
    return cached(async () => {
      creation ??= await this.#creation(tessera, contract);
      return { tessera, creation, senders: await this.#senders(tessera, contract) };
    }, REFRESH_MS);
  }

  async #creation(tessera: string, contract: string): Promise<PayloadParties | undefined> {
    const [indexed] = await this.#sources.store.query<{ block: number }>(CREATION, [contract]);
    const digests = await this.#sources.state.atParty(tessera, async (node) => {
      const recorded = await recordedCreation(node, contract);
      if (recorded !== undefined) return [recorded];
      const block = indexed?.block ?? (await creationBlock(node, contract));
      return block === undefined ? [] : creationCandidates(node, contract, block);
    });
    const [first, ...rest] = await this.#partiesOf(tessera, digests);
    const terms = ({ sent, others }: PayloadParties) => [sent, new Set(others)];
    return rest.every((other) => isDeepStrictEqual(terms(other), terms(first!))) ? first : undefined;
  }

  async #senders(tessera: string, contract: string): Promise<string[]> {
    const positions = await this.#sources.store.query<{ block: number; index: number }>(SENDERS, [contract]);
    if (positions.length === 0) return [];
    const digests = await this.#sources.state.atParty(tessera, (node) => digestsAt(node, positions));
    return (await this.#partiesOf(tessera, digests)).flatMap(({ sent, others }) => (sent ? [] : others));
  }

  /** Omits the payloads that this Tessera is no party to. */
  async #partiesOf(tessera: string, digests: readonly string[]): Promise<PayloadParties[]> {
    const found = await mapConcurrently(digests, async (digest) => {
      const key = `${tessera} ${digest}`;
      if (!this.#payloads.has(key))
        this.#payloads.set(key, await this.#sources.privates.parties({ digest, manager: tessera }));
      return this.#payloads.get(key);
    });
    return found.flatMap((parties) => parties ?? []);
  }
}
