/** The height below which validators do not seal. See docs/adr/0063. */

import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { GROUP } from '@quorum-operator/common/base/names.ts';

/** Consortium annotation that gives up the blocks that no node has. It counts only if its value is the recorded height. */
export const CONFIRM_LOST_BLOCKS_ANNOTATION = `${GROUP}/confirm-lost-blocks`;

/** Height that stands for a chain that may have blocks, of which no node has reported any. */
export const UNKNOWN_HEIGHT = 1;

/** A Consortium that has recorded no genesis yet may be about to adopt that of an earlier chain. */
export function requiredHeight({ status }: Consortium): number {
  return status?.highestBlock?.number ?? (status?.genesis ? 0 : UNKNOWN_HEIGHT);
}
