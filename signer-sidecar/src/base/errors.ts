/**
 * Every error that a client of the door can meet, in one place. Each says what is wrong (`message`) and what to do
 * (`data.action`); `data.reason` is a stable word for programs.
 */
export * from './errors/behind.ts';
export * from './errors/methods.ts';
export * from './errors/payloads.ts';
export * from './errors/requests.ts';
export * from './errors/rpc-error.ts';
export * from './errors/tessera-keys.ts';
export * from './errors/transactions.ts';
