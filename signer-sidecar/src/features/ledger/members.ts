import {
  selectingContract,
  type ValidatorSelection,
  validatorSelection,
} from '@quorum-operator/common/api/validator-selection.ts';
import type { Logger } from 'pino';
import { z } from 'zod';
import { type PolledFile, pollJsonFile } from '../../base/polled-file.ts';
import type { DeclaredValidators } from './metrics.ts';

const member = z.object({
  /** The node's public key: 128 hex digits. */
  id: z.string().regex(/^[0-9a-f]{128}$/),
  address: z.string().regex(/^0x[0-9a-f]{40}$/),
  node: z.string().min(1),
  organization: z.string().min(1),
  role: z.string().min(1),
  /** Whether the node is in the declared validator set. */
  validator: z.boolean(),
});

/** Schema of `members.json`, which is mounted next to a node's peer lists. */
export const ledgerMembersSchema = z.object({ members: z.array(member).max(4096), validatorSelection });
export type LedgerMember = z.output<typeof member>;

export class Members implements DeclaredValidators {
  readonly #file: PolledFile | undefined;
  #byAddress = new Map<string, LedgerMember>();
  #byId = new Map<string, LedgerMember>();
  #validators: string[] | undefined;
  #selection: ValidatorSelection | undefined;

  /** An invalid file leaves the previous directory in place. */
  constructor(file: string | undefined, log: Logger) {
    if (file === undefined) return;
    this.#file = pollJsonFile(
      file,
      ledgerMembersSchema,
      ({ members, validatorSelection: selection }) => {
        this.#selection = selection;
        this.#byAddress = new Map(members.map((one) => [one.address, one]));
        this.#byId = new Map(members.map((one) => [one.id, one]));
        this.#validators = members.filter(({ validator }) => validator).map(({ address }) => address);
      },
      (error) => log.error({ err: error, file }, 'failed to load the member directory; keeping the previous version'),
    );
  }

  all(): LedgerMember[] {
    return [...this.#byId.values()];
  }

  nameOf(address: string): string | undefined {
    return this.#byAddress.get(address)?.node;
  }

  /** @param id public key, 128 hex digits */
  byId(id: string): LedgerMember | undefined {
    return this.#byId.get(id);
  }

  /** Returns the addresses of the declared validators, or undefined if none is declared or no directory is loaded. */
  validators(): readonly string[] | undefined {
    return this.#validators?.length ? this.#validators : undefined;
  }

  /** Returns the contract that selects the validators of the next block, or undefined if votes select them. */
  contractAfter(block: number): string | undefined {
    return selectingContract(this.#selection, block);
  }

  close(): void {
    this.#file?.close();
  }
}
