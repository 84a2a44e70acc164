/** For each alert: series under which it fires, with the words it then says, and series under which it must be quiet. */
import type { Case } from './cases/case.ts';
import { chainCases } from './cases/chain.ts';
import { operatorCases } from './cases/operator.ts';
import { signerCases } from './cases/signer.ts';

export const cases: Readonly<Record<string, Case>> = { ...chainCases, ...signerCases, ...operatorCases };
