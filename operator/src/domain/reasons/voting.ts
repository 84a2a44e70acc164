/** Reasons of condition ValidatorsAgreed and of events about it; part of the Consortium's closed list. Those of QuorumNodes have the same names. */
export const votingReasons = {
  VotingIn: 'VotingIn',
  VotedIn: 'VotedIn',
  VotingOut: 'VotingOut',
  VotedOut: 'VotedOut',
  VotesMissing: 'VotesMissing',
  /** No node here answers, so nobody can vote. */
  VotersUnreachable: 'VotersUnreachable',
  /** Another validator is being voted out. */
  RemovalWaiting: 'RemovalWaiting',
  /** Too many of the others do not seal. */
  RemovalWouldHalt: 'RemovalWouldHalt',
  /** Declared, and the chain would have fewer than four validators even with it. */
  JoiningNeedsConfirmation: 'JoiningNeedsConfirmation',
  /** Fewer than four would remain, or nobody ever declared it here. */
  RemovalNeedsConfirmation: 'RemovalNeedsConfirmation',
} as const;

export type VotingReason = keyof typeof votingReasons;
