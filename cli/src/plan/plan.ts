import { isMapping } from '../manifests/problem.ts';
import type { Tolerance } from '../manifests/weigh.ts';
import { differingPaths, pathText } from './differences.ts';
import { type Effect, listed, type Plan, SECTIONS } from './effect.ts';
import type { Comparison } from './effects/comparison.ts';
import { hibernationEffects } from './effects/hibernation.ts';
import { lossEffects } from './effects/losses.ts';
import { permissionEffects } from './effects/permissions.ts';
import { prunedEffects } from './effects/pruned.ts';
import { refusalEffects } from './effects/refusals.ts';
import { restartEffects } from './effects/restarts.ts';
import { signingEffects } from './effects/signing.ts';
import { transitionEffects } from './effects/transitions.ts';
import { volumeEffects } from './effects/volumes.ts';
import { elections } from './effects/votes.ts';
import { settle } from './model/network.ts';
import { type Proposal, propose, type Scope } from './proposal.ts';
import type { Baseline, Input } from './revision.ts';

const SEVERITIES: readonly Effect['severity'][] = ['Error', 'Danger', 'Info'];

const NEVER_KNOWN =
  "Secrets, images, HSMs, databases and identity providers, and the operator's own settings, such as podDefaults.";

/** Predicts what the API server and the operator do when the manifests are applied to the baseline. */
export async function planChanges(
  baseline: Baseline,
  input: Input,
  options: Scope & Tolerance = {},
  now: Date = new Date(),
): Promise<Plan> {
  // 1. The API server's part.
  const proposal = await propose(baseline, input, options);

  // 2. The operator's part, for both sides.
  const before = await settle(baseline, now);
  const after = await settle(proposal.after, now, before);

  // 3. The differences.
  const unknown = new Set(keptFields(proposal));
  const isLive = baseline.cluster !== undefined;
  const comparison: Comparison = { before, after, isLive, unknown: (sentence) => void unknown.add(sentence) };
  const votes = elections(comparison);
  const effects = sorted([
    ...lossEffects(comparison),
    ...prunedEffects(comparison, proposal, options.prune === true),
    ...refusalEffects(comparison, proposal, options),
    ...(await volumeEffects(comparison, baseline.cluster)),
    ...[...votes.values()].flatMap((election) => election.effects),
    ...transitionEffects(comparison),
    ...hibernationEffects(comparison),
    ...restartEffects(comparison, votes),
    ...signingEffects(comparison),
    ...(await permissionEffects(comparison)),
  ]);
  const { changes } = proposal;
  return {
    outcome: outcomeOf(effects, changes.length > 0),
    changes,
    effects,
    unknown: [...unknown, ...baseline.unknown, NEVER_KNOWN],
  };
}

/** Only refusals are sorted by severity. The other sections have an order of their own. */
function sorted(effects: readonly Effect[]): Effect[] {
  const sections = Object.keys(SECTIONS);
  const rank = ({ section, severity }: Effect): number =>
    sections.indexOf(section) * SEVERITIES.length + (section === 'refused' ? SEVERITIES.indexOf(severity) : 0);
  return effects.toSorted((one, other) => rank(one) - rank(other));
}

function outcomeOf(effects: readonly Effect[], hasChanges: boolean): Plan['outcome'] {
  if (effects.some(({ severity }) => severity === 'Error')) return 'Error';
  if (effects.some(({ severity }) => severity === 'Danger')) return 'Dangerous';
  return hasChanges || effects.length > 0 ? 'Safe' : 'NoChange';
}

function keptFields({ entries }: Proposal): string[] {
  return entries.flatMap(({ title, manifest: { content }, submitted }) => {
    if (!isMapping(content) || !isMapping(submitted)) return [];
    const fields = differingPaths(content.spec, submitted.spec, ['spec']).map(pathText);
    if (fields.length === 0) return [];
    return `${title} has ${listed(fields)} from an edit by hand. The plan keeps that, as kubectl apply does, but Flux removes it.`;
  });
}
