import { command, type Runnable } from '../base/command-line.ts';
import { accessOf, clusterOptions, outputOption } from '../base/options.ts';
import { printableJson } from '../base/printable.ts';
import { diagnose } from './report.ts';
import { renderReport } from './text.ts';

export const doctor: Runnable = command({
  name: 'doctor',
  usage: ['[options]'],
  description: `Check a cluster before or after installation: Kubernetes version, platform, StorageClass, network plugin, DNS, and whether admission refuses or changes the operator's objects. Each finding names what to set. The command sends only reads and dry runs. See docs/kubectl.md.

Permissions: list on nodes, namespaces, deployments, daemonsets, clusterroles, storageclasses, csidrivers, persistentvolumeclaims, poddisruptionbudgets, services and pods, and get on namespaces, services, configmaps and networkpolicies. A dry run needs create on its kind. A check that lacks a permission is reported as Unknown.`,
  examples: {
    'Check a cluster before installation': '--storage-class gp3',
    "Check what admission does to an organization's pods": '-n demo-alpha --as-operator --exit-code',
  },
  options: {
    '-n, --namespace <NS>':
      "Existing namespace for the dry runs. Default: the first organization's namespace, or else the namespace default",
    '--as-operator':
      'Send the dry runs as the operator, and those of pods as their Kubernetes controller. Needs impersonate on serviceaccounts',
    '--image <IMAGE>':
      'Image of all containers in the dry runs. Default: the installed sidecar image, or else a placeholder',
    '--storage-class <NAME>':
      "StorageClass to check. Default: those of existing networks, or else the cluster's default",
    '--exit-code': 'Exit with 1 if a result is a Problem',
    ...outputOption,
    ...clusterOptions,
  },
  async run(values) {
    const report = await diagnose(accessOf(values.kubeconfig, values.context), {
      namespace: values.namespace || undefined,
      asOperator: values['as-operator'],
      image: values.image || undefined,
      storageClass: values['storage-class'] || undefined,
    });
    process.stdout.write(values.output === 'json' ? printableJson(report) : renderReport(report));
    return values['exit-code'] && report.results.some(({ status }) => status === 'Problem') ? 1 : 0;
  },
});
