/** Queue of the kernel on which packets wait for the network policy agent's verdict (its default number). */
export const POLICY_QUEUE = 100;
