import { labels } from '@quorum-operator/common/base/names.ts';
import { KubeApiError } from '@quorum-operator/common/kube/client.ts';
import type { BuiltIn } from '@quorum-operator/common/kube/manifests.ts';
import { missingPermission } from '../base/errors.ts';
import type { DryRuns } from './dry-run.ts';
import { CLASS_SETTINGS, problem, type Result, SETTINGS, type Setting, unknown, warning } from './result.ts';
import { PLACEHOLDER_IMAGE, podSpecOf, STATUS_READERS } from './samples.ts';

export const EXEMPTION = `exempt the namespaces that have the label ${labels.organization}`;

const ABOUT_IMAGES = /\bimages?\b(?!.?pull)|registr/i;

/** The settings that a refusal or a field path of a pod is probably about. Policies have no common format. */
const POD_TOPICS: readonly (readonly [RegExp, ...Setting[]])[] = [
  [/label/i, SETTINGS.podLabels],
  [/annotation/i, SETTINGS.podAnnotations],
  [/node.?selector/i, SETTINGS.nodeSelector],
  [/toleration/i, SETTINGS.tolerations],
  [/topology.?spread/i, SETTINGS.spread],
  [/priority.?class/i, SETTINGS.priorityClass],
  [/pull.?secret/i, SETTINGS.pullSecrets],
  [/storage.?class/i, ...CLASS_SETTINGS],
  [ABOUT_IMAGES, SETTINGS.sidecarImage, SETTINGS.nodeImage, SETTINGS.tesseraImage, SETTINGS.moduleImage],
  [
    /\b(cpu|memory)\b/i,
    SETTINGS.nodeResources,
    SETTINGS.gatewayResources,
    SETTINGS.tesseraResources,
    SETTINGS.sidecarResources,
    SETTINGS.signerResources,
  ],
];

export function settingsAbout(object: BuiltIn, text: string): readonly Setting[] {
  if (podSpecOf(object)) return POD_TOPICS.flatMap(([topic, ...settings]) => (topic.test(text) ? settings : []));
  if (object.metadata.name === STATUS_READERS) return [SETTINGS.statusReaders];
  if (
    object.kind === 'PodDisruptionBudget' &&
    object.spec.maxUnavailable === 0 &&
    /unavailable|disruptions|evict/i.test(text)
  )
    return [SETTINGS.omitZero];
  if (object.kind === 'PersistentVolumeClaim' && /storage.?class/i.test(text)) return CLASS_SETTINGS;
  return [];
}

/** Separates what the operator would meet too from failures that come from the dry run or its author. */
export function judgeRefusal(sent: BuiltIn, error: Error, context: Omit<DryRuns, 'runs'>): Result {
  if (!(error instanceof KubeApiError))
    return unknown('DryRunFailed', `The API server did not respond: ${error.message}`);
  // Without the object's name, equal refusals are reported once.
  const cause = error.serverMessage.replace(/^\S+ "[^"]*" is forbidden: /, '');
  const inconclusive = whyInconclusive(sent, error, cause, context);
  if (inconclusive) return inconclusive;
  if (cause.includes('failed calling webhook'))
    return problem('WebhookFailing', cause, `Repair the webhook, or ${EXEMPTION}.`);
  if (cause.startsWith('exceeded quota'))
    return problem('QuotaExceeded', cause, 'Raise the limit of that ResourceQuota before you add resources.');
  if (cause.includes("'quorum-operator-image-digests'"))
    return problem(
      'ImageNotPinned',
      cause,
      `Pin the image by digest. If a webhook injects or rewrites it, ${EXEMPTION}.`,
      ...(context.plan.image.includes('@sha256:') ? [] : [SETTINGS.sidecarImage]),
    );
  if (/rancher\.cattle\.io\.namespaces/.test(cause))
    return problem('Refused', cause, 'Upgrade the release with this value.', SETTINGS.rancher);
  if (/security context constraint/.test(cause))
    return problem('Refused', cause, 'Upgrade the release with this value.', SETTINGS.openshift);
  const settings = settingsAbout(sent, cause);
  if (sent.metadata.name === STATUS_READERS)
    return problem('Refused', cause, 'Install the chart with no group, or with groups of your own.', ...settings);
  // Where an organization has its namespace, only further organizations are affected.
  if (sent.kind === 'Namespace')
    return (context.plan.namespace.labels?.[labels.organization] ? warning : problem)(
      'Refused',
      cause,
      `Create each organization's namespace yourself, with what the policy requires and the labels ${labels.consortium} and ${labels.organization}.`,
    );
  const remedy =
    settings.length > 0
      ? `Set what the policy requires, or ${EXEMPTION}.`
      : `No setting is known for this. In the policy, ${EXEMPTION}.`;
  return problem('Refused', cause, remedy, ...settings);
}

function whyInconclusive(
  sent: BuiltIn,
  error: KubeApiError,
  cause: string,
  { plan, asOperator }: Omit<DryRuns, 'runs'>,
): Result | undefined {
  const missing = missingPermission(error);
  if (missing?.verb === 'impersonate')
    return unknown('NotPermitted', '--as-operator needs permission to impersonate serviceaccounts.');
  // A user who may not bind a role gets 404 if the role does not exist yet.
  if (
    missing ||
    cause.includes('attempting to grant RBAC permissions') ||
    (sent.kind === 'RoleBinding' && error.isNotFound)
  )
    return unknown(
      'NotPermitted',
      `${asOperator ? 'The impersonated ServiceAccount lacks' : 'You lack'} permission to create these objects, which a dry run needs too.`,
    );
  const impersonate = asOperator ? undefined : "In an organization's namespace, run the command with --as-operator.";
  if (/ValidatingAdmissionPolicy 'quorum-operator-(?!image-digests)/.test(cause))
    return unknown(
      'OperatorOnly',
      "The chart's admission policies let only the operator create these objects, so other policies were not checked.",
      impersonate,
    );
  if (!asOperator && /rancher\.cattle\.io\.namespaces.*denied|security context constraint/.test(cause))
    return unknown('DependsOnUser', `The platform judged your permissions, not the operator's: ${cause}`, impersonate);
  const isVerdict = error.isDenied || error.isForbidden || error.code === 422;
  if (!isVerdict || /error looking up service account|is being terminated|status unknown for quota/.test(cause))
    return unknown('DryRunFailed', `The dry run gave no verdict: ${cause}`);
  const isOfPlaceholder = plan.image === PLACEHOLDER_IMAGE && podSpecOf(sent) && ABOUT_IMAGES.test(cause);
  if (isOfPlaceholder && !/quorum-operator-image-digests|failed calling webhook/.test(cause))
    return unknown(
      'PlaceholderImage',
      `A policy refused the placeholder image: ${cause}`,
      'Pass your sidecar image to --image.',
    );
  return undefined;
}
