/** The edits of a proposal. Each kind has its own words and colour, so that a changed address never reads as a new payee. */
import { printable } from '@quorum-operator/common/base/printable.ts';
import { csvCell } from '@quorum-operator/common/formats/csv.ts';
import { WAITING_ADVICE, waitingText } from '@quorum-operator/common/formats/former-payee.ts';
import { type EditKind, kindOf } from '@quorum-operator/common/formats/payee-edits.ts';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Schemas } from '../api/types.ts';
import { saveCsv } from '../ui/files.ts';
import { Badge, Notice, type Tone } from '../ui/layout.tsx';
import { Text } from '../ui/text.tsx';
import { lineText } from '../ui/wording.ts';

export type Edit = Schemas['PayeeEdit'];

const KINDS: Record<EditKind, [Tone, string]> = {
  changed: ['bad', 'Changed address'],
  removed: ['plain', 'Removal'],
  added: ['note', 'New payee'],
};

function EditItem(edit: Edit): VNode {
  const { name, address, formerAddress } = edit;
  const kind = kindOf(edit);
  return (
    <li>
      <Badge tone={KINDS[kind][0]}>{KINDS[kind][1]}</Badge> <Text of={name} />
      {kind === 'changed' ? (
        <>
          <p class="muted">
            From <code>{formerAddress}</code>
          </p>
          <p>
            To <code>{address}</code>
          </p>
        </>
      ) : (
        <p>
          <code>{address ?? formerAddress}</code>
        </p>
      )}
    </li>
  );
}

/** @param first how many edits are shown until the user asks for the others */
export function Edits({ of, first = of.length }: { of: readonly Edit[]; first?: number }): VNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <ul class="edits">
        {(isOpen ? of : of.slice(0, first)).map((edit, at) => (
          <EditItem key={at} {...edit} />
        ))}
      </ul>
      {of.length > first && (
        <button type="button" class="link" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {isOpen ? 'Show fewer' : `Show ${(of.length - first).toLocaleString('en')} more`}
        </button>
      )}
    </>
  );
}

const NOUNS: Record<EditKind, [one: string, many: string]> = {
  changed: ['changed address', 'changed addresses'],
  removed: ['removal', 'removals'],
  added: ['new payee', 'new payees'],
};

/** Groups the edits by kind. Changed addresses are first, and none of them is hidden. */
export function GroupedEdits({ of }: { of: readonly Edit[] }): VNode {
  return (
    <>
      {(['changed', 'removed', 'added'] as const).map((kind) => {
        const edits = of.filter((edit) => kindOf(edit) === kind);
        return (
          edits.length > 0 && (
            <section key={kind} class={kind === 'changed' ? 'notice warn' : undefined}>
              <h3>
                {edits.length.toLocaleString('en')} {NOUNS[kind][edits.length === 1 ? 0 : 1]}
              </h3>
              {kind === 'changed' && (
                <p>The name is a payee already. Later payments to it would go to the new address.</p>
              )}
              <Edits of={edits} first={kind === 'changed' ? undefined : 10} />
            </section>
          )
        );
      })}
    </>
  );
}

export function WaitingPayments({ of }: { of: readonly Schemas['WaitingPayment'][] | undefined }): VNode | null {
  return of === undefined ? null : (
    <Notice tone="warn" title="Payments wait for approval">
      {WAITING_ADVICE}
      <ul class="lines">
        {of.map((each, at) => (
          <li key={at}>
            <Text of={lineText(waitingText(each))} />
          </li>
        ))}
      </ul>
    </Notice>
  );
}

/** Saves a file that “Propose from a file” accepts. */
export function savePayees(fileName: string, payees: readonly { name: string; address: string }[]): void {
  const rows = payees.map(({ name, address }) => `${csvCell(printable(name))},${address}\r\n`);
  saveCsv(fileName, `name,address\r\n${rows.join('')}`);
}
