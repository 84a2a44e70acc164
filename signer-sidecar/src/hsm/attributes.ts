import type { HsmKeyAttributes } from './types.ts';

/** The token does not reveal or export the key now. */
export function isProtected({ sensitive, extractable }: HsmKeyAttributes): boolean {
  return sensitive && !extractable;
}

/** The key was generated in the token and has been protected ever since, so no copy exists outside. */
export function neverLeftToken({ local, alwaysSensitive, neverExtractable }: HsmKeyAttributes): boolean {
  return local && alwaysSensitive && neverExtractable;
}
