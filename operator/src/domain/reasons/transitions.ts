/** Reasons of the Consortium's condition TransitionReady. */
export const transitionReasons = {
  TransitionConfirmed: 'TransitionConfirmed',
  /** At least one node is not yet configured with an upcoming transition. */
  TransitionUnconfirmed: 'TransitionUnconfirmed',
  /** A transition is unconfirmed, and its block is due sooner than a rollout can finish. */
  TransitionImminent: 'TransitionImminent',
  /** The chain reached the transition's block while a node lacked the transition. */
  TransitionMissed: 'TransitionMissed',
  /** The spec adds or removes a transition too late for nodes to follow. */
  TransitionRefused: 'TransitionRefused',
} as const;
