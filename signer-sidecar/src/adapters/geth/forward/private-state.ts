/**
 * Routes users' reads by private state. A node without Tessera reports every private transaction as successful and
 * every private contract as empty. So a read that may depend on private state is answered by a node that holds it, or
 * fails with a retryable error (ADR 0028).
 */
import { privateRefused, privateStatesDiffer, type RpcError } from '../../../base/errors.ts';
import { failure, type RpcCall, type RpcResponse, success } from '../../../base/jsonrpc.ts';
import type { CallForwarder, ChainClient, ReadOptions, UpstreamResponse } from '../chain.ts';
import { UpstreamRpcError } from '../node-errors.ts';
import { isPrivateV } from '../rpc-types.ts';
import { type AddressKind, addressKind } from './address-kind.ts';
import type { NodeLink, Nodes } from './nodes.ts';
import { isPrivateStateUnavailable, Parties } from './parties.ts';
import { type Call, type Dependence, dependenceOf } from './private-reads.ts';

const MAX_KNOWN_ADDRESSES = 10_000;
/** Maximum addresses to classify per log filter. A filter with more counts as private. */
const MAX_FILTER_ADDRESSES = 100;

/** How one entry point calls a node and builds responses locally. */
interface CallAdapter<Question, Answer> {
  send(node: ChainClient & CallForwarder, calls: Question[]): Promise<Answer[]>;
  /** Builds the null receipt of a transaction that is not mined. */
  none(call: Question): Answer;
  fail(call: Question, error: RpcError): Answer;
}

export class PrivateState implements ChainClient, CallForwarder {
  readonly #nodes: Nodes;
  readonly #parties: Parties;
  readonly #tessera: string | undefined;
  /** Cache of address kinds. Neither kind ever changes. */
  readonly #known = new Map<string, 'public' | 'private'>();

  /** @param tessera the Tessera whose private state is served; if undefined, all Tesseras must agree on a response */
  constructor(nodes: Nodes, tessera: string | undefined, parties: Parties = new Parties(nodes)) {
    this.#nodes = nodes;
    this.#tessera = tessera;
    this.#parties = parties;
  }

  tesseras(): string[] {
    return this.#parties.tesseras();
  }

  /** Returns a view of one Tessera's private state, to read the outcome of a transaction that was sent through it. */
  of(tessera: string): PrivateState {
    return new PrivateState(this.#nodes, tessera, this.#parties);
  }

  /** Runs `work` at one current node of the Tessera. Throws RpcError `private_state_unavailable`. */
  atParty<Result>(tessera: string, work: (node: ChainClient) => Promise<Result>): Promise<Result> {
    return this.#parties.request(tessera, work);
  }

  #served(): string[] {
    return this.#tessera === undefined ? this.tesseras() : [this.#tessera];
  }

  soleTessera(): string | undefined {
    const served = this.#served();
    return served.length === 1 ? served[0] : undefined;
  }

  /**
   * Refuses to continue a read that began at a gateway with another private state. Switching midway would skip the
   * entries that only the first state holds.
   * @param tessera `soleTessera` of that gateway
   * @throws RpcError `private_state_ambiguous`
   */
  async refuseOtherState(call: Call, tessera: string | undefined): Promise<void> {
    if (tessera === undefined || this.#served().includes(tessera) || !this.tesseras().includes(tessera)) return;
    if ((await this.#withoutParty(dependenceOf(call))) !== 'public') throw privateStatesDiffer(this.tesseras());
  }

  /**
   * Runs several calls against a single node per Tessera, routed by the rules for `call`.
   * @param agreed merges the results of those nodes; returns undefined if they contradict each other
   * @throws RpcError
   */
  async atParties<Answer>(
    call: Call,
    request: (node: CallForwarder) => Promise<Answer>,
    agreed: (responses: Answer[]) => Answer | undefined,
  ): Promise<Answer> {
    const served = this.#served();
    if (served.length === 0) return this.#nodes.atOneNode(request);
    let refusal: RpcError;
    try {
      const response = agreed(await Promise.all(served.map((tessera) => this.#parties.request(tessera, request))));
      if (response !== undefined) return response;
      refusal = privateStatesDiffer(served);
    } catch (error) {
      refusal = isPrivateStateUnavailable(error) ? error : rethrow(error);
    }
    if ((await this.#withoutParty(dependenceOf(call))) !== 'public') throw refusal;
    return this.#nodes.atOneNode(request);
  }

  async pass(call: RpcCall): Promise<string> {
    const [text] = await this.#route([call], {
      send: async (node) => [await node.pass(call)],
      none: ({ id }) => JSON.stringify(success(id, null)),
      fail: (_, error) => rethrow(error),
    });
    return text!;
  }

  passBatch(calls: RpcCall[]): Promise<RpcResponse[]> {
    return this.#route<RpcCall, RpcResponse>(calls, {
      send: (node, some) => node.passBatch(some),
      none: ({ id }) => success(id, null),
      fail: ({ id }, error) => failure(id, error),
    });
  }

  async call(method: string, params: unknown[]): Promise<unknown> {
    const [response] = await this.#route<Call, UpstreamResponse>([{ method, params }], {
      send: (node) => node.batch([{ method, params }]),
      none: () => ({ result: null }),
      fail: (_, error) => rethrow(error),
    });
    if ('error' in response!) throw new UpstreamRpcError(method, response.error);
    return response!.result;
  }

  /** Returns an error per call on which the Tesseras disagree. Throws RpcError if a private state is unavailable. */
  batch(calls: { method: string; params: unknown[] }[], options?: ReadOptions): Promise<UpstreamResponse[]> {
    return this.#route<(typeof calls)[number], UpstreamResponse>(calls, {
      send: (node, some) => node.batch(some, options),
      none: () => ({ result: null }),
      fail: (_, error) => (isPrivateStateUnavailable(error) ? rethrow(error) : { error }),
    });
  }

  async #route<Question extends Call, Answer>(
    calls: Question[],
    adapter: CallAdapter<Question, Answer>,
  ): Promise<Answer[]> {
    const served = this.#served();
    if (served.length === 0) return adapter.send(this.#nodes, calls);
    const responses = new Map<Question, Answer>();
    const sendToFirstNode = async (some: Question[]) => {
      if (some.length === 0) return;
      for (const [at, response] of (await adapter.send(this.#nodes, some)).entries())
        responses.set(some[at]!, response);
    };
    const sendToParties = async (some: Question[]) => {
      if (some.length === 0) return;
      const agreed = await this.#agreed(served, (node) => adapter.send(node, some));
      const rest = some.filter((call, at) => {
        if (Array.isArray(agreed) && agreed[at] !== undefined) responses.set(call, agreed[at]);
        return !responses.has(call);
      });
      const error = Array.isArray(agreed) ? privateStatesDiffer(served) : agreed;
      const verdicts = await Promise.all(rest.map((call) => this.#withoutParty(dependenceOf(call))));
      for (const [at, call] of rest.entries()) {
        if (verdicts[at] !== 'public')
          responses.set(call, verdicts[at] === 'none' ? adapter.none(call) : adapter.fail(call, error));
      }
      await sendToFirstNode(rest.filter((call) => !responses.has(call)));
    };
    const direct = await Promise.all(calls.map((call) => this.#needsNoParty(dependenceOf(call), served)));
    await Promise.all([
      sendToFirstNode(calls.filter((_, at) => direct[at])),
      sendToParties(calls.filter((_, at) => !direct[at])),
    ]);
    return calls.map((call) => responses.get(call)!);
  }

  /** Keeps reads of public contracts on the preferred node. If that node is a party anyway, skips the probe. */
  async #needsNoParty(dependence: Dependence, served: string[]): Promise<boolean> {
    if (dependence.kind !== 'account') return dependence.kind === 'none';
    if (served.length === 1 && this.#nodes.first()?.tessera === served[0]) return false;
    return this.#allOf(dependence.addresses, ['public']);
  }

  /** @returns the responses, undefined where the Tesseras' nodes disagree; or the error if a party is unavailable */
  async #agreed<Answer>(
    served: string[],
    request: (node: ChainClient & CallForwarder) => Promise<Answer[]>,
  ): Promise<(Answer | undefined)[] | RpcError> {
    try {
      const [one, ...others] = await Promise.all(served.map((tessera) => this.#parties.request(tessera, request)));
      return one!.map((response, at) =>
        others.every((other) => JSON.stringify(other[at]) === JSON.stringify(response)) ? response : undefined,
      );
    } catch (error) {
      return isPrivateStateUnavailable(error) ? error : rethrow(error);
    }
  }

  /** Classifies a read that no party can answer: `public` is safe at any node, `none` is a null receipt. */
  async #withoutParty(dependence: Dependence): Promise<'public' | 'none' | 'private'> {
    if (dependence.kind === 'none') return 'public';
    if (dependence.kind === 'always') return 'private';
    if (dependence.kind === 'receipt') {
      const [response] = await this.#nodes.batch([{ method: 'eth_getTransactionByHash', params: [dependence.hash] }]);
      // A malformed hash: the node refuses the receipt in the same way.
      if ('error' in response!) return response.error.code === -32602 ? 'public' : 'private';
      const transaction = response!.result as { v: string; blockNumber: string | null } | null;
      if (!transaction?.blockNumber) return 'none';
      return isPrivateV(transaction.v) ? 'private' : 'public';
    }
    const plain = dependence.kind === 'account' && dependence.plain;
    return (await this.#allOf(dependence.addresses, plain ? ['public', 'unused'] : ['public'])) ? 'public' : 'private';
  }

  async #allOf(addresses: string[], kinds: AddressKind[]): Promise<boolean> {
    if (addresses.length > MAX_FILTER_ADDRESSES) return false;
    for (const address of addresses) if (!kinds.includes(await this.kindOf(address))) return false;
    return true;
  }

  /**
   * @param address lower case
   * @throws RpcError if the node does not respond
   */
  async kindOf(address: string, node: ChainClient = this.#nodes): Promise<AddressKind> {
    const kind = this.#known.get(address) ?? (await addressKind(node, address));
    if (this.#known.size >= MAX_KNOWN_ADDRESSES) this.#known.clear();
    if (kind === 'public' || kind === 'private') this.#known.set(address, kind);
    return kind;
  }

  /**
   * Refuses a public transaction to a private contract, which would change nothing and publish its arguments.
   * @param data calldata, as 0x hex
   * @throws RpcError `private_refused`; `private_state_unavailable` if there is calldata and no party can be checked
   */
  async refusePublicTo(to: string | null | undefined, data: string): Promise<void> {
    const tesseras = this.tesseras();
    const address = to?.toLowerCase();
    if (address === undefined || tesseras.length === 0 || this.#known.get(address) === 'public') return;
    let unavailable: RpcError | undefined;
    const kindAt = (tessera: string) =>
      this.#parties
        .request(tessera, (node) => this.kindOf(address, node))
        .catch((error: unknown) => {
          if (!isPrivateStateUnavailable(error)) throw error;
          if (this.#served().includes(tessera)) unavailable = error;
          return undefined;
        });
    const kinds = await Promise.all(tesseras.map(kindAt));
    if (unavailable !== undefined) kinds.push(await this.kindOf(address));
    if (kinds.includes('private')) {
      throw privateRefused(
        `${address} is a private contract, but this transaction is public. It would have no effect and would publish its arguments`,
        'Add privateFor. If you already set it, your client library dropped the field. In that case, send the JSON-RPC request directly.',
      );
    }
    if (unavailable !== undefined && data !== '0x' && !kinds.includes('public')) throw unavailable;
  }

  /**
   * Selects the node for a subscription or filter.
   * @returns a link to a node with the private state, or undefined if any node will do
   * @throws RpcError if the call needs a private state that is unavailable
   */
  async webSocketFor(call: Call): Promise<NodeLink | undefined> {
    const dependence = dependenceOf(call);
    const served = this.#served();
    if (dependence.kind === 'none' || served.length === 0) return undefined;
    try {
      // Two streams of events cannot be compared.
      if (served.length > 1) throw privateStatesDiffer(served);
      return await this.#parties.request(served[0]!, async (_, node) => this.#nodes.linkTo(node));
    } catch (error) {
      return (await this.#withoutParty(dependence)) === 'public' ? undefined : rethrow(error);
    }
  }
}

function rethrow(error: unknown): never {
  throw error;
}
