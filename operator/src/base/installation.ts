/** Detects edits of the rendered chart that cannot work. kustomize rewrites neither CEL expressions nor variables. */

import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import type { PodTemplate } from '@quorum-operator/common/kube/manifests.ts';
import { PODTEMPLATES } from '@quorum-operator/common/kube/resources.ts';
import type { Logger } from 'pino';

/** The sidecar image in the repository's install.yaml, without its tag. */
export const PLACEHOLDER_SIDECAR_IMAGE = 'registry.example/quorum-operator/signer-sidecar';

type Environment = Readonly<Record<string, string | undefined>>;

/** Compares the pod with what the chart rendered. A variable that is not set is not compared. */
export function installationProblems(env: Environment): string[] {
  const differs = (variable: string, expected: string | undefined): boolean =>
    env[variable] !== undefined && env[variable] !== expected;
  return [
    differs('ADMISSION_NAMESPACE', env.OPERATOR_NAMESPACE) &&
      `It runs in namespace ${env.OPERATOR_NAMESPACE}, but its admission policies name ${env.ADMISSION_NAMESPACE}. kustomize's namespace and Flux's targetNamespace do not change them. Replace every ${env.ADMISSION_NAMESPACE} in the manifests with ${env.OPERATOR_NAMESPACE}.`,
    differs('POD_SERVICE_ACCOUNT', env.OPERATOR_SERVICE_ACCOUNT) &&
      `Its ServiceAccount is ${env.POD_SERVICE_ACCOUNT}, but must be ${env.OPERATOR_SERVICE_ACCOUNT}. Remove namePrefix and nameSuffix, and delete the renamed objects.`,
    (differs('POD_NAME_LABEL', 'quorum-operator') || differs('POD_COMPONENT_LABEL', 'operator')) &&
      'Its pod must have the labels app.kubernetes.io/name=quorum-operator and app.kubernetes.io/component=operator, which NetworkPolicies select. Remove these keys from commonLabels and labels, and recreate the Deployment.',
    env.SIDECAR_IMAGE?.split(':')[0] === PLACEHOLDER_SIDECAR_IMAGE &&
      `SIDECAR_IMAGE is the placeholder ${env.SIDECAR_IMAGE}. Set your image; kustomize's images needs a configuration to change a variable.`,
  ].filter((problem) => problem !== false);
}

/** Finds the images that kustomize changed in the chart's PodTemplate, while their variables are as rendered. */
export function missedImages(env: Environment, { template }: PodTemplate): string[] {
  return template.spec.containers.flatMap(({ image, env: [rendered] = [] }) =>
    rendered && image !== rendered.value && env[rendered.name] === rendered.value
      ? `${rendered.name} is still ${rendered.value} instead of ${image}, because kustomize's images needs a configuration to change a variable.`
      : [],
  );
}

/**
 * The PodTemplate never supplies an image, because permission to write it would then change ledger pods.
 * @throws Error that names each missed variable
 */
export async function checkImages(env: Environment, client: KubeClient, log: Logger): Promise<void> {
  const { IMAGES_POD_TEMPLATE: name, OPERATOR_NAMESPACE: namespace } = env;
  if (!name || !namespace) return;
  const template = await client
    .get(PODTEMPLATES, { namespace, name })
    .catch((err: unknown) => log.warn({ err }, "Cannot check whether kustomize's images missed a variable"));
  if (template) refuseStart(missedImages(env, template));
}

/** @throws Error that names each cause and its remedy */
export function checkInstallation(env: Environment): void {
  refuseStart(installationProblems(env));
}

function refuseStart(problems: readonly string[]): void {
  if (problems.length > 0)
    throw new Error(`The operator cannot start. ${problems.join(' ')} See "kustomize" in docs/gitops.md.`);
}
