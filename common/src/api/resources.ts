import type { ResourceType } from '../kube/types.ts';
import type { QuorumBackup } from './backup.ts';
import type { ChecklistReport } from './checklist-report.ts';
import type { Consortium } from './consortium.ts';
import type { HsmSigner } from './hsm-signer.ts';
import { customResources } from './kinds.ts';
import type { QuorumNode } from './quorum-node.ts';
import type { TesseraNode } from './tessera-node.ts';

export const QUORUMBACKUPS: ResourceType<QuorumBackup> = customResources.QuorumBackup;
export const CHECKLISTREPORTS: ResourceType<ChecklistReport> = customResources.ChecklistReport;
export const CONSORTIUMS: ResourceType<Consortium> = customResources.Consortium;
export const HSMSIGNERS: ResourceType<HsmSigner> = customResources.HsmSigner;
export const QUORUMNODES: ResourceType<QuorumNode> = customResources.QuorumNode;
export const TESSERANODES: ResourceType<TesseraNode> = customResources.TesseraNode;
