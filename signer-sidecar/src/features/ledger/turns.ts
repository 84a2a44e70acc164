/** Proposer order of QBFT and IBFT under the round-robin policy (0), which the operator's genesis uses. */

/**
 * Returns the validators that missed their turn before a block, one per abandoned round. Round r belongs to the
 * validator r + 1 places after the previous proposer (consensus/istanbul/validator/default.go).
 * @param validators the set that sealed the block; turns follow the byte order of the addresses
 * @param previousProposer the previous block's proposer; if it has left the set, the order starts over
 * @param round the round in which the block was sealed
 */
export function missedTurns(
  validators: readonly string[],
  previousProposer: string | undefined,
  round: number,
): string[] {
  if (validators.length === 0 || previousProposer === undefined) return [];
  const sorted = [...validators].sort();
  const offset = Math.max(sorted.indexOf(previousProposer), 0);
  const missed: string[] = [];
  // Rounds beyond one full rotation add no new validator.
  for (let r = 0; r < Math.min(round, sorted.length - 1); r += 1) {
    missed.push(sorted[(offset + 1 + r) % sorted.length]!);
  }
  return missed;
}
