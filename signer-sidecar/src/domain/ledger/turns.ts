/** Whose turn it was: QBFT and IBFT with the round-robin policy (0), as the operator's genesis has it. */

/**
 * Validators that should have proposed a block and did not: round r belongs to the r-th after the one that follows the
 * proposer of the block before (consensus/istanbul/validator/default.go). Each round that was given up is one turn missed.
 * @param validators the set that sealed the block, in the order of their bytes
 * @param before proposer of the block before; one that is no validator any more leaves the order to begin anew
 * @param round in which the block was made
 */
export function missedTurns(validators: readonly string[], before: string | undefined, round: number): string[] {
  if (validators.length === 0 || before === undefined) return [];
  const sorted = [...validators].sort();
  const offset = Math.max(sorted.indexOf(before), 0);
  const missed: string[] = [];
  // a round beyond once around names nobody anew
  for (let r = 0; r < Math.min(round, sorted.length - 1); r += 1) {
    missed.push(sorted[(offset + 1 + r) % sorted.length]!);
  }
  return missed;
}
