/**
 * Every error that a gateway client can receive. `message` states the problem, `data.action` the remedy, and
 * `data.reason` is a stable identifier for programs.
 */
export * from './errors/backends.ts';
export * from './errors/changes.ts';
export * from './errors/methods.ts';
export * from './errors/outcomes.ts';
export * from './errors/payloads.ts';
export * from './errors/payments.ts';
export * from './errors/requests.ts';
export * from './errors/rpc-error.ts';
export * from './errors/statements.ts';
export * from './errors/tessera-keys.ts';
export * from './errors/transactions.ts';
