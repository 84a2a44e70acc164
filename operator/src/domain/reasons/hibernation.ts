import { HIBERNATED, HIBERNATING } from '@quorum-operator/common/api/hibernation.ts';

/** Reasons of condition Ready on every kind while its Consortium hibernates. */
export const hibernationReasons = {
  Hibernating: HIBERNATING,
  Hibernated: HIBERNATED,
} as const;
