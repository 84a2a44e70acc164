import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EventPage, SignerEvent } from '@quorum-operator/common/contracts/events.ts';
import { withToken } from '@quorum-operator/common/ethereum/amounts.ts';
import { payeeLabel } from '@quorum-operator/common/formats/former-payee.ts';
import { personText } from '@quorum-operator/common/formats/person.ts';
import { writeOutput } from '../base/output.ts';
import { printable } from '../base/printable.ts';
import { amountOf } from '../payments/amounts.ts';
import { withName } from '../payments/parties.ts';
import { savePosition } from './cursor-file.ts';
import { retryPauses } from './retry.ts';
import type { Uninterrupted } from './signals.ts';
import { receiverGone } from './stops.ts';
import type { Deliver } from './webhook.ts';

/** Shorter than the specification's example of hours, because all later events wait. */
const LONGEST_PAUSE_MS = 300_000;

interface ReaderOptions {
  readonly after: string | undefined;
  readonly file: string | undefined;
  readonly follow: boolean;
  readonly output: 'text' | 'json';
  readonly deliver: Deliver | undefined;
  readonly uninterrupted: Uninterrupted;
}

/** Prints or delivers events in order. The cursor passes an event only after that has succeeded. */
export class EventReader {
  readonly #options: ReaderOptions;
  /** The cursor that this process saved last. */
  #saved: string | undefined;

  constructor(options: ReaderOptions) {
    this.#options = options;
  }

  async handle({ events, next }: EventPage): Promise<void> {
    const { deliver, output, uninterrupted } = this.#options;
    if (deliver) for (const event of events) await this.#deliver(event, deliver);
    await uninterrupted(async () => {
      if (!deliver) await print(events.map((event) => (output === 'json' ? JSON.stringify(event) : eventLine(event))));
      await this.#advance(next);
    });
  }

  async #deliver(event: SignerEvent, deliver: Deliver): Promise<void> {
    const { follow, output, uninterrupted } = this.#options;
    const pause = retryPauses(follow, LONGEST_PAUSE_MS);
    for (;;) {
      const delivery = await uninterrupted(async () => {
        const attempt = await deliver(event);
        if (attempt.kind === 'gone') return this.#disable();
        if (attempt.kind !== 'delivered') return attempt;
        await this.#advance(event.cursor);
        // By default, a pod's log gets no payment details.
        await print([output === 'json' ? JSON.stringify(event) : `Delivered ${event.id} ${event.type}`]);
        return attempt;
      });
      if (delivery.kind === 'early') await sleep(delivery.waitMs);
      else if (delivery.kind === 'failed')
        await pause(`cannot deliver ${event.id}: ${delivery.problem}`, delivery.retryAfterMs);
      else return;
    }
  }

  async #advance(cursor: string): Promise<void> {
    if (cursor !== this.#saved) await savePosition(this.#options.file, { cursor });
    this.#saved = cursor;
  }

  /** The stop is saved, because Kubernetes restarts a container that exits. */
  async #disable(): Promise<never> {
    const disabled = randomUUID();
    await savePosition(this.#options.file, { cursor: this.#saved ?? this.#options.after, disabled });
    throw receiverGone(disabled);
  }
}

const print = (lines: string[]): Promise<void> => writeOutput(lines.map((line) => `${printable(line)}\n`).join(''));

/** Text from users is quoted, so that it cannot pass for another field. */
function eventLine({ timestamp, type, data }: SignerEvent): string {
  const { account, token, direction, recipient, counterparty = recipient, by, reference, reason } = data;
  const amount = amountOf(data);
  const fields = [
    ...[timestamp, type.padEnd(22), account],
    data.private && 'private',
    amount && withToken(`${direction === 'debit' ? '-' : ''}${amount}`, token),
    counterparty &&
      `${direction === 'credit' ? 'from' : 'to'} ${withName(counterparty, data.counterpartyName ?? payeeLabel(data))}`,
    type === 'funds.unrecorded_debit' && `in ${data.hash}`,
    data.description?.join(' '),
    ...Object.entries({ by: by && personText(by), reason, reference }).map(
      ([name, text]) => text && `${name} ${JSON.stringify(text)}`,
    ),
  ];
  return fields.filter(Boolean).join('  ');
}
