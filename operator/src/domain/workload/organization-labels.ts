import { childLabels } from './labels.ts';

/** Labels of objects that belong to a whole organization. */
export function organizationLabels(consortium: string, organization: string): Record<string, string> {
  return childLabels({ program: 'goquorum', instance: consortium, consortium, organization, component: 'consortium' });
}

/** The organization and namespace that a manifest belongs to. */
export interface OrganizationScope {
  readonly consortium: string;
  readonly organization: string;
  readonly namespace: string;
}
