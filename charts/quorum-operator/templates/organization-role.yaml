# Permissions in an organization's namespace. They are granted only by a RoleBinding in that namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorum-operator-organization
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
rules:
  # Manages node keys, certificates, tokens and configurations. Deletes unused configurations, and keys only
  # with deletionPolicy Delete. Scans Secrets for unencrypted Tessera private keys.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, watch, create, patch, delete]
  # Manages the genesis, member directory, CA bundles and peer lists. Reads JWK Sets, and scans ConfigMaps for private keys.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list, watch, create, patch, delete]
  # Manages the Services of nodes, Tessera, signers and databases.
  - apiGroups: [""]
    resources: [services]
    verbs: [get, list, watch, create, patch, delete]
  # Watches pods, and restarts them one at a time (the update strategy is OnDelete). Annotates a pod when its peer list
  # changes, so that the kubelet refreshes the mounted file immediately.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch, patch, delete]
  # Reads why a StatefulSet or Job has no pod. Kubernetes reports a pod that a quota or policy rejects only in a FailedCreate event.
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
  # Checks that the admission policy denies exec. The operator creates no pod with this name, so the permission gives no access
  # to ledger pods even if the policy is missing. From Kubernetes 1.35, an admitted request also needs create.
  - apiGroups: [""]
    resources: [pods/exec]
    resourceNames: [checklist-probe.quorum-operator.io]
    verbs: [get, create]
  # Creates the volumes of embedded databases, expands volumes and annotates them against pruning. With deletionPolicy Delete, Kubernetes
  # deletes them with their resource.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, list, watch, create, patch]
  # Limits the resources that an organization uses.
  - apiGroups: [""]
    resources: [resourcequotas, limitranges]
    verbs: [get, list, watch, create, patch]
  # Runs nodes, Tessera and databases. The garbage collector deletes a StatefulSet with its owner.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [list, watch, create, patch]
  # Runs signers with placement Deployment.
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [list, watch, create, patch, delete]
  # Finds the configurations that a rollback could still need.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [list]
  # Snapshots a node's volume for a QuorumBackup that includes chain data, and deletes snapshots that no backup references.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots]
    verbs: [list, create, delete]
  # Jobs that generate a signer's keys, check its PKCS#11 module, write backups and inspect their destination.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch, create, delete]
  # Manages the default-deny policy and the policies that allow traffic.
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch, create, patch, delete]
  # Keeps a drain from stopping more nodes than consensus tolerates.
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list, watch, create, patch]
  # The identities of the token Job, and of backups that use a web identity.
  - apiGroups: [""]
    resources: [serviceaccounts]
    verbs: [list, watch, create, patch, delete]
  # Lets the token Job write its Secret. RBAC prevents the operator from granting permissions that it does not hold.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles]
    verbs: [list, watch, create, patch, delete]
  # Binds that Role to the token Job, and maintains the operator's own RoleBinding in the namespace.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    verbs: [get, list, watch, create, patch, delete]
  # Requests certificates from cert-manager if the Consortium names an issuer. The operator cannot approve or sign requests.
  # Deletes the Certificate of a gateway that is no longer exposed.
  - apiGroups: [cert-manager.io]
    resources: [certificates]
    verbs: [get, create, patch, delete]
  # Triggers a renewal, as cmctl renew does.
  - apiGroups: [cert-manager.io]
    resources: [certificates/status]
    verbs: [patch]
  {{- if (.Values.openshift).enabled }}
  # With openshift.enabled: adopts a StatefulSet that was orphaned or restored. OpenShift requires delete to change an owner reference.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [delete]
  # With openshift.enabled: the same for a PodDisruptionBudget.
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [delete]
  # With openshift.enabled: sets or removes the owner of a claim when deletionPolicy changes.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [delete]
  {{- end }}
