/** The part of FailoverRecovery that keeps a request from acting on a database server that may lack stops. */
export interface StopRecovery {
  /** @throws RpcError database_unavailable, caused by UnrestoredServerError, until all gateways have checked the server */
  assertRestored(server: string): void;
  /** Like `assertRestored`, but waits a few seconds. Do not call it in a database transaction. */
  awaitRestored(server: string): Promise<void>;
}

export class UnrestoredServerError extends Error {
  readonly server: string;

  constructor(server: string) {
    super('waiting for all gateways to check the new database server');
    this.server = server;
  }
}
