/** Names and scope of the custom resources. resources.ts adds the object types, which the schemas cannot import. */
import { GROUP, VERSION } from '../base/names.ts';
import type { ResourceType } from '../kube/types.ts';

function resource(kind: string, plural: string, namespaced: boolean): ResourceType<never> {
  return { group: GROUP, version: VERSION, plural, kind, namespaced };
}

export const customResources = {
  Consortium: resource('Consortium', 'consortiums', false),
  QuorumNode: resource('QuorumNode', 'quorumnodes', true),
  TesseraNode: resource('TesseraNode', 'tesseranodes', true),
  HsmSigner: resource('HsmSigner', 'hsmsigners', true),
  ChecklistReport: resource('ChecklistReport', 'checklistreports', false),
  QuorumBackup: resource('QuorumBackup', 'quorumbackups', true),
};

/** Name of a kind's page in docs/reference. */
export function referenceFile(kind: string): string {
  return `${kind.replace(/(?<!^)[A-Z]/g, '-$&').toLowerCase()}.md`;
}
