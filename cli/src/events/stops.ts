/** A stop that needs a person's decision. The value for --resume fits one stop, so it can stay in a Deployment. */
export class StopError extends Error {
  override name = 'StopError';
  readonly exitCode: number;

  constructor(exitCode: number, message: string) {
    super(message);
    this.exitCode = exitCode;
  }
}

export function cursorRefused(title: string, cursor: string, start: 'now' | undefined): StopError {
  const step = start === 'now' ? 'with new events' : 'from the oldest kept event, which can repeat events';
  return new StopError(
    3,
    `${title}. Events may be missing, so compare your records with kubectl quorum statement and kubectl quorum payments. To continue ${step}, add --resume=${cursor}`,
  );
}

export function receiverGone(code: string): StopError {
  return new StopError(
    4,
    `the receiver responded with 410 Gone, so deliveries are disabled. To continue with the refused event, add --resume=${code}`,
  );
}
