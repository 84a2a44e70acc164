/** Reasons of condition TransitionReady; part of the Consortium's closed list. */
export const transitionReasons = {
  TransitionConfirmed: 'TransitionConfirmed',
  /** Not every node runs with a transition to come. */
  TransitionUnconfirmed: 'TransitionUnconfirmed',
  /** The same, with less time left than a roll-out takes. */
  TransitionImminent: 'TransitionImminent',
  /** The block came, and a node does not have the transition. */
  TransitionMissed: 'TransitionMissed',
  /** The spec asks for a transition that can not be given to nodes any more, or takes one back that can not be. */
  TransitionRefused: 'TransitionRefused',
} as const;
