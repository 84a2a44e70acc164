/** Shows the signer's doubts. Only --accept or an answer at the terminal accepts one, and --yes never does. */
import { type Accepting, acceptance, type Doubted } from '@quorum-operator/common/contracts/acceptance.ts';
import { DOUBT_REASONS } from '@quorum-operator/common/contracts/doubts.ts';
import { oneOf, type ValuesOf } from '../base/command-line.ts';
import { GatewayError } from '../gateway/client.ts';
import { canAsk, confirmed } from './confirm.ts';
import { renderProblems } from './file-text.ts';

export const acceptOption = {
  '--accept <REASON>': ["Sign despite the signer's doubt with this reason, which --yes does not accept", []],
} as const;

export const DOUBT_HELP =
  'If the signer has evidence of a mistake, it signs nothing (docs/payments.md#doubts). At a terminal, the command shows each doubt and asks. Otherwise it exits with 1, and names the --accept option to add.';

/** The gateway lists no more doubts of a file. */
const MAX_LISTED = 100;

class DoubtError extends GatewayError {
  constructor(refusal: Doubted) {
    super(422, { ...refusal });
    const flags = [...new Set(refusal.doubts.map(({ reason }) => `--accept ${reason}`))].join(' ');
    this.message = `the signer doubts this request, and did not sign it. If it is no mistake, add ${flags}`;
  }
}

/** A dry run never asks. */
export function acceptingOf(values: ValuesOf<typeof acceptOption> & { 'dry-run'?: boolean }): Accepting {
  const given = values.accept.map((reason) => oneOf('accept', reason, DOUBT_REASONS));
  return acceptance(given, async (refusal) => {
    const asks = canAsk() && !values['dry-run'];
    if (refusal.doubts.length >= MAX_LISTED) process.stderr.write('Further rows may have the same doubts.\n');
    for (const [reason, doubts] of Map.groupBy(refusal.doubts, (doubt) => doubt.reason)) {
      process.stderr.write(renderProblems('Doubt', doubts));
      if (asks && !(await confirmed(`Accept ${reason}, and go ahead?`))) throw new DoubtError(refusal);
    }
    if (!asks) throw new DoubtError(refusal);
  });
}
