/**
 * Allows one removal at a time per consortium, because concurrent removals would each see a set that the other is about
 * to shrink. It only has to last until the first proposals are visible on the nodes, which survive an operator restart.
 */
export class RemovalLock {
  readonly #holders = new Map<string, string>();

  /** @returns false if another node of the consortium is being voted out */
  take(consortium: string, node: string): boolean {
    const holder = this.#holders.get(consortium);
    if (holder !== undefined && holder !== node) return false;
    this.#holders.set(consortium, node);
    return true;
  }

  release(node: string): void {
    for (const [consortium, holder] of this.#holders) if (holder === node) this.#holders.delete(consortium);
  }
}
