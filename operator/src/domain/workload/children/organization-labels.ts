import { childLabels } from './labels.ts';
import type { ChildMetadata } from './manifest.ts';

export function organizationLabels(consortium: string, organization: string): Record<string, string> {
  return childLabels({ program: 'goquorum', instance: consortium, consortium, organization, component: 'consortium' });
}

export interface OrganizationScope {
  readonly consortium: string;
  readonly organization: string;
  readonly namespace: string;
}

export function inOrganization({ consortium, organization, namespace }: OrganizationScope): ChildMetadata {
  return { namespace, labels: organizationLabels(consortium, organization) };
}
