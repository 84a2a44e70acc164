/** Kernel queue on which packets wait for the network policy agent's verdict. This is the agent's default number. */
export const POLICY_QUEUE = 100;
