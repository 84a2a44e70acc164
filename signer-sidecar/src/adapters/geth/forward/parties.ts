/** Parties are the nodes that hold a private state. Nodes that share a Tessera hold the same state. */
import { setTimeout as sleep } from 'node:timers/promises';
import { waitAtMost } from '@quorum-operator/common/base/timeout.ts';
import { privateStateUnavailable, RpcError } from '../../../base/errors.ts';
import { getBlockNumber } from '../chain.ts';
import { isUnavailable } from '../node-errors.ts';
import type { Upstream } from '../upstream.ts';
import type { KnownNode, Nodes } from './nodes.ts';
import { bestHead, inOrder, isBehind } from './order.ts';

/** Maximum wait for a node's head. A node that hangs must not delay requests that other nodes can serve. */
const POLL_TIMEOUT_MS = 500;
/** Attempts and interval for waiting until a party has the preferred node's latest block. */
const CATCH_UP_TRIES = 10;
const CATCH_UP_MS = 50;

export function isPrivateStateUnavailable(error: unknown): error is RpcError {
  return error instanceof RpcError && error.data.reason === 'private_state_unavailable';
}

export class Parties {
  readonly #nodes: Nodes;
  readonly #polls = new Map<KnownNode, Promise<unknown>>();

  constructor(nodes: Nodes) {
    this.#nodes = nodes;
  }

  tesseras(): string[] {
    return [...new Set(this.#nodes.all().flatMap(({ tessera }) => tessera ?? []))];
  }

  /** @throws RpcError `private_state_unavailable` if no node of this Tessera is up to date and responds */
  async request<Answer>(
    tessera: string,
    request: (upstream: Upstream, node: KnownNode) => Promise<Answer>,
  ): Promise<Answer> {
    let cause: unknown;
    for (const node of inOrder(this.#nodes.all()).filter((one) => one.tessera === tessera)) {
      if (!(await this.#isCurrent(node))) continue;
      try {
        return await node.request((upstream) => request(upstream, node));
      } catch (error) {
        if (!isUnavailable(error)) throw error;
        cause = error;
      }
    }
    throw privateStateUnavailable(tessera, cause);
  }

  /** A node that is far behind reports a contract that it has not reached yet as empty. */
  async #isCurrent(node: KnownNode): Promise<boolean> {
    if (!node.up || node.head === undefined || this.#blocksBehind(node) > 0) await this.#poll(node);
    // Where empty blocks are rare, a single block counts as behind, and it may be on its way.
    if (!node.up || this.#blocksBehind(node) > 1) return false;
    await this.#catchUp(node);
    return node.up && this.#blocksBehind(node) === 0;
  }

  /** @returns 0 for a node within the tolerance of `isBehind` */
  #blocksBehind({ head }: KnownNode): number {
    const best = bestHead(this.#nodes.all());
    return head !== undefined && best !== undefined && isBehind(head, best) ? best.number - head.number : 0;
  }

  /**
   * Waits for the preferred node's head, from which clients learn the block number. `eth_getLogs` at a node without
   * that block would silently omit its logs.
   */
  async #catchUp(node: KnownNode): Promise<void> {
    const first = this.#nodes.first();
    if (first === undefined || first === node || !first.up) return;
    const targetBlock = await first.request(getBlockNumber).catch(() => 0);
    for (let tries = 0; tries < CATCH_UP_TRIES && node.up && (node.head?.number ?? 0) < targetBlock; tries += 1) {
      if (tries > 0) await sleep(CATCH_UP_MS);
      await this.#poll(node);
    }
  }

  /** Concurrent requests share one poll. */
  #poll(node: KnownNode): Promise<unknown> {
    const running = this.#polls.get(node);
    if (running !== undefined) return running;
    const poll = node.pollHead().finally(() => this.#polls.delete(node));
    const bounded = waitAtMost(poll, POLL_TIMEOUT_MS);
    this.#polls.set(node, bounded);
    return bounded;
  }
}
