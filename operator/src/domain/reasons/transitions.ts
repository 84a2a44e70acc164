/** Reasons of the Consortium's condition TransitionReady. */
export const transitionReasons = {
  TransitionConfirmed: 'TransitionConfirmed',
  /** A node does not have the current transitions yet, or it is not known yet whether the validators sealed under one. */
  TransitionUnconfirmed: 'TransitionUnconfirmed',
  /** A transition is unconfirmed, and its block is due sooner than a rollout can finish. */
  TransitionImminent: 'TransitionImminent',
  /** The validators sealed the transition's block without it, or a node still lacks a transition that took effect. */
  TransitionMissed: 'TransitionMissed',
  /** The spec adds or removes a transition too late for nodes to follow. */
  TransitionRefused: 'TransitionRefused',
} as const;
