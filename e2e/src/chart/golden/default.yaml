---
# Source: quorum-operator/templates/network-policy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: quorum-operator
  namespace: quorum-system
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: quorum-operator
      app.kubernetes.io/component: operator
  policyTypes: [Ingress, Egress]
  ingress:
    # Health probes, which return only a status code.
    - ports:
        - {port: 9403, protocol: TCP}
  egress:
    # DNS. Pods that the chart does not create are selected by expression, because kustomize's commonLabels extends matchLabels.
    - to:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: kube-system}
          podSelector:
            matchExpressions: [{key: k8s-app, operator: In, values: [kube-dns]}]
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: kube-system}
          podSelector:
            matchExpressions: [{key: k8s-app, operator: In, values: [node-local-dns]}]
        # NodeLocal DNSCache, and Cloud DNS for GKE.
        - ipBlock: {cidr: 169.254.20.10/32}
        - ipBlock: {cidr: 169.254.169.254/32}
      ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    - to:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: openshift-dns}
          podSelector:
            matchExpressions: [{key: dns.operator.openshift.io/daemonset-dns, operator: In, values: [default]}]
      ports:
        - {port: 5353, protocol: UDP}
        - {port: 5353, protocol: TCP}
    # The API server.
    - ports:
        - {port: 443, protocol: TCP}
        - {port: 6443, protocol: TCP}
    # The operations port of sidecars in organizations' namespaces, mutual TLS.
    - to:
        - namespaceSelector:
            matchExpressions:
              - {key: quorum-operator.io/organization, operator: Exists}
      ports:
        - {port: 9443, protocol: TCP}
---
# Source: quorum-operator/templates/network-policy.yaml
# The checklist's network probe. A refused connection proves something only if the destination refused it, so a policy
# that denies egress in this namespace must not apply to the probe. Its pods have no credentials.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: quorum-outsider
  namespace: quorum-system
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  podSelector:
    matchExpressions:
      - {key: app.kubernetes.io/name, operator: In, values: [quorum-outsider]}
      - {key: app.kubernetes.io/managed-by, operator: In, values: [quorum-operator]}
  policyTypes: [Egress]
  egress:
    - {}
---
# Source: quorum-operator/templates/pod-disruption-budget.yaml
# Keeps a replica running while Kubernetes nodes are drained. With a single replica, a budget would only block the
# drain.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quorum-operator
  namespace: quorum-system
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: quorum-operator
      app.kubernetes.io/component: operator
---
# Source: quorum-operator/templates/service-account.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: quorum-operator
  namespace: quorum-system
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
---
# Source: quorum-operator/templates/break-glass-role.yaml
# Permissions of the break-glass group. Bind the role in each organization's namespace, never cluster-wide: admission
# policies restrict it only there. See docs/security-model.md.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorum-operator-break-glass
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
rules:
  # Declares and ends an emergency. A RoleBinding grants this only for its own namespace.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, patch]
  # Runs kubectl exec, cp, attach, port-forward and proxy, which admission allows only in an emergency.
  - apiGroups: [""]
    resources: [pods/exec, pods/attach, pods/portforward, pods/proxy]
    verbs: [get, create]
  # Runs kubectl debug, which admission allows only in an emergency.
  - apiGroups: [""]
    resources: [pods/ephemeralcontainers]
    verbs: [patch]
  # Reads the logs of pods and restore Jobs.
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  # Runs the pods of a restore, and edits protected ConfigMaps.
  - apiGroups: [""]
    resources: [pods, configmaps]
    verbs: [get, list, watch, create, patch, delete]
  # Creates the claim for restored chain data.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, list, create]
  # Deletes the organization's CA after a confirmation. The group cannot read Secrets through the API.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [organization-ca]
    verbs: [delete]
  # Runs the Job that loads a database dump.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch, create, patch, delete]
  # Lets that Job reach the database, and edits protected NetworkPolicies.
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch, create, patch, delete]
  # Edits and scales the operator's workloads, which admission allows only in an emergency.
  - apiGroups: [apps]
    resources: [statefulsets, statefulsets/scale, deployments, deployments/scale]
    verbs: [get, list, patch]
---
# Source: quorum-operator/templates/cluster-role.yaml
# Cluster-wide permissions. The operator can read Secrets and manage workloads only in namespaces that bind quorum-operator-organization.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorum-operator
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
rules:
  # Watches its custom resources. It cannot create or delete them.
  - apiGroups: [quorum-operator.io]
    resources: [consortiums, quorumnodes, tesseranodes, hsmsigners, quorumbackups]
    verbs: [get, list, watch]
  # Sets the finalizer that keeps a deleted validator until it is voted out. The admission policy quorum-operator-own-resources
  # denies any other change.
  - apiGroups: [quorum-operator.io]
    resources: [quorumnodes]
    verbs: [patch]
  # Updates status.
  - apiGroups: [quorum-operator.io]
    resources: [consortiums/status, quorumnodes/status, tesseranodes/status, hsmsigners/status, quorumbackups/status]
    verbs: [patch]
  # Sets owner references on child objects. The OwnerReferencesPermissionEnforcement admission plugin requires this permission.
  - apiGroups: [quorum-operator.io]
    resources: [consortiums/finalizers, quorumnodes/finalizers, tesseranodes/finalizers, hsmsigners/finalizers, quorumbackups/finalizers]
    verbs: [update]
  # Creates or adopts an organization's namespace, and sets its Pod Security labels and no-prune annotations. The admission policy
  # quorum-operator-namespaces denies changes to namespaces without the organization label.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, list, watch, create, patch]
  # Reads which Kubernetes nodes are cordoned, tainted for removal or being deleted, and their region and zone.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list, watch]
  # Binds its role in organizations' namespaces. The admission policy quorum-operator-role-bindings restricts the namespace, subject and role.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    verbs: [get, create, patch]
  # The only ClusterRole that the operator can bind to itself.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: [quorum-operator-organization]
    verbs: [bind]
  # Checks whether everyone, or another organization, can read an organization's keys.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterrolebindings]
    verbs: [list]
  # Reads the roles that are bound to such subjects.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    verbs: [get]
  # Writes one ChecklistReport per Consortium. The report is garbage-collected with its Consortium.
  - apiGroups: [quorum-operator.io]
    resources: [checklistreports]
    verbs: [get, create, patch]
  # Reads the region of the volumes that ledger pods use.
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get]
  # Checks whether the StorageClass of an unbound claim exists, while its pod cannot be scheduled.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get]
  # Reads the NetworkPolicies of the operator's namespace and of an in-cluster vault, which affect the checklist's network probe.
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [list]
  # Checks that the admission policy denies nodes/proxy. No Kubernetes node has this name, so the permission gives no access
  # even if the policy is missing.
  - apiGroups: [""]
    resources: [nodes/proxy]
    resourceNames: [checklist-probe.quorum-operator.io]
    verbs: [get]
  # Repeats Role quorum-operator-api-server-addresses, which kustomize's namespace setting moves out of namespace default.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    resourceNames: [kubernetes]
    verbs: [get]
  # Repeats the other rule of that Role.
  - apiGroups: [""]
    resources: [services]
    resourceNames: [kubernetes]
    verbs: [get]
  # Records events. A Consortium is cluster-scoped, so its events are in the default namespace.
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
---
# Source: quorum-operator/templates/organization-role.yaml
# Permissions in an organization's namespace. They are granted only by a RoleBinding in that namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorum-operator-organization
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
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
---
# Source: quorum-operator/templates/user-roles.yaml
# For the people who run an organization. The chart neither binds nor aggregates the roles in this file. See docs/security-model.md.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorum-operator-editor
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
rules:
  # Manages the organization's resources, and runs restart, rollout, backup and rotate.
  - apiGroups: [quorum-operator.io]
    resources: [quorumnodes, tesseranodes, hsmsigners, quorumbackups]
    verbs: [get, list, watch, create, update, patch, delete]
  # Provides JWK Sets and CAs, and requests a signer check.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create, update, patch]
  # Restarts a gateway or a database.
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
  # Finds gateways and their CA, and collects a support bundle.
  - apiGroups: [""]
    resources: [pods, services, configmaps, persistentvolumeclaims, events, resourcequotas, limitranges]
    verbs: [get, list, watch]
  # Reads logs, and the namespace's labels and emergency.
  - apiGroups: [""]
    resources: [pods/log, namespaces]
    verbs: [get]
  # Reads the workloads.
  - apiGroups: [apps]
    resources: [statefulsets, deployments]
    verbs: [get, list, watch]
  # Reads the Jobs of backups and checks.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch]
  # Reads who may connect.
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch]
  # Reads why a drain waits.
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch]
---
# Source: quorum-operator/templates/user-roles.yaml
# Read-only, without Secrets.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorum-operator-auditor
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
rules:
  # Reads the organization's resources.
  - apiGroups: [quorum-operator.io]
    resources: [quorumnodes, tesseranodes, hsmsigners, quorumbackups]
    verbs: [get, list, watch]
  # Reads the networks and their reports, if the role is bound cluster-wide.
  - apiGroups: [quorum-operator.io]
    resources: [consortiums, checklistreports]
    verbs: [get, list, watch]
  # Lets plan check that a volume can grow, if the role is bound cluster-wide.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get]
  # Reads who has permissions in the namespace.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles, rolebindings]
    verbs: [get, list, watch]
  # Finds gateways and their CA, and collects a support bundle.
  - apiGroups: [""]
    resources: [pods, services, configmaps, persistentvolumeclaims, events, resourcequotas, limitranges]
    verbs: [get, list, watch]
  # Reads logs, and the namespace's labels and emergency.
  - apiGroups: [""]
    resources: [pods/log, namespaces]
    verbs: [get]
  # Reads the workloads.
  - apiGroups: [apps]
    resources: [statefulsets, deployments]
    verbs: [get, list, watch]
  # Reads the Jobs of backups and checks.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch]
  # Reads who may connect.
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch]
  # Reads why a drain waits.
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch]
---
# Source: quorum-operator/templates/user-roles.yaml
# The cluster-scoped kinds, which a RoleBinding cannot grant.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorum-operator-consortium-viewer
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
rules:
  # Runs status, plan, validators, rollout status and checklist.
  - apiGroups: [quorum-operator.io]
    resources: [consortiums, checklistreports]
    verbs: [get, list, watch]
  # Lets plan check that a volume can grow.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get]
---
# Source: quorum-operator/templates/user-roles.yaml
# For commands that call a gateway. Bind it only in a namespace reserved for relays: a Job can read its namespace's Secrets.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorum-operator-relay
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
rules:
  # Runs the relay.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [create, patch, delete]
  # Finds the relay's pod, or why it has none.
  - apiGroups: [""]
    resources: [pods, events]
    verbs: [list]
  # Connects to the relay.
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
---
# Source: quorum-operator/templates/cluster-role.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: quorum-operator
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: quorum-operator
subjects:
  - kind: ServiceAccount
    name: quorum-operator
    namespace: quorum-system
---
# Source: quorum-operator/templates/role.yaml
# Permissions in the operator's own namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quorum-operator
  namespace: quorum-system
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
rules:
  # Creates the Secrets of the next rule. RBAC cannot restrict create by name.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  # The operator's CA and client certificate.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [quorum-operator-ca, quorum-operator-client-tls]
    verbs: [get, patch]
  # Runs the checklist's network probe every ten minutes and when a NetworkPolicy changes. The Job is deleted when it finishes.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [create, delete]
  # Reads the result of the network probe from its pod's status.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  # Checks which alert rules are installed.
  - apiGroups: [monitoring.coreos.com]
    resources: [prometheusrules]
    resourceNames: [quorum]
    verbs: [get]
  # Leader election, and one rollout lock per Consortium (rollout-<consortium>). The names depend on the Consortiums,
  # so the rule cannot list them.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create, get, patch]
---
# Source: quorum-operator/templates/role.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quorum-operator-api-server-addresses
  namespace: default
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
rules:
  # The addresses of the API server, for the NetworkPolicy of the token Job.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    resourceNames: [kubernetes]
    verbs: [get]
  # The address of the API server's Service, for the same NetworkPolicy.
  - apiGroups: [""]
    resources: [services]
    resourceNames: [kubernetes]
    verbs: [get]
---
# Source: quorum-operator/templates/role.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quorum-operator-status-readers
  namespace: quorum-system
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
rules:
  # For users (the Helm value statusReaders.groups), not for the operator: the kubectl plugin reads the leader Lease to report stale status.
  # The Lease holds the name of the leader's pod and the time of its last renewal.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [quorum-operator]
    verbs: [get]
---
# Source: quorum-operator/templates/role.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quorum-operator
  namespace: quorum-system
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: quorum-operator
subjects:
  - kind: ServiceAccount
    name: quorum-operator
    namespace: quorum-system
---
# Source: quorum-operator/templates/role.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quorum-operator-api-server-addresses
  namespace: default
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: quorum-operator-api-server-addresses
subjects:
  - kind: ServiceAccount
    name: quorum-operator
    namespace: quorum-system
---
# Source: quorum-operator/templates/role.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quorum-operator-status-readers
  namespace: quorum-system
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: quorum-operator-status-readers
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: "system:authenticated"
---
# Source: quorum-operator/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: quorum-operator-metrics
  namespace: quorum-system
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  selector:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/component: operator
  ports:
    - name: metrics
      port: 9402
      targetPort: metrics
---
# Source: quorum-operator/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: quorum-operator
  namespace: quorum-system
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: quorum-operator
      app.kubernetes.io/component: operator
  template:
    metadata:
      annotations:
        consul.hashicorp.com/connect-inject: "false"
        dynatrace.com/inject: "false"
        instrumentation.opentelemetry.io/inject-apache-httpd: "false"
        instrumentation.opentelemetry.io/inject-dotnet: "false"
        instrumentation.opentelemetry.io/inject-go: "false"
        instrumentation.opentelemetry.io/inject-java: "false"
        instrumentation.opentelemetry.io/inject-nginx: "false"
        instrumentation.opentelemetry.io/inject-nodejs: "false"
        instrumentation.opentelemetry.io/inject-python: "false"
        instrumentation.opentelemetry.io/inject-sdk: "false"
        linkerd.io/inject: disabled
        sidecar.opentelemetry.io/inject: "false"
      labels:
        admission.datadoghq.com/enabled: "false"
        app.kubernetes.io/component: operator
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/name: quorum-operator
        app.kubernetes.io/version: 0.8.0
        helm.sh/chart: quorum-operator-0.8.0
        istio.io/dataplane-mode: none
        kuma.io/sidecar-injection: disabled
        sidecar.istio.io/inject: "false"
    spec:
      serviceAccountName: quorum-operator
      enableServiceLinks: false
      # On SIGTERM, the operator releases its Lease and lets running reconciles finish.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10000
        runAsGroup: 10000
        fsGroup: 10000
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: operator
          image: "registry.example/operator:1"
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: OPERATOR_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: OPERATOR_POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: OPERATOR_SERVICE_ACCOUNT
              value: quorum-operator
            - name: ADMISSION_NAMESPACE
              value: "quorum-system"
            - name: POD_COMPONENT_LABEL
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['app.kubernetes.io/component']
            - name: POD_NAME_LABEL
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['app.kubernetes.io/name']
            - name: POD_SERVICE_ACCOUNT
              valueFrom:
                fieldRef:
                  fieldPath: spec.serviceAccountName
            - name: SIDECAR_IMAGE
              value: "registry.example/sidecar:1"
            - name: DEFAULT_POSTGRES_IMAGE
              value: "docker.io/library/postgres:15-bookworm"
            - name: DEFAULT_QUORUM_IMAGE
              value: "docker.io/quorumengineering/quorum:24.4.1"
            - name: DEFAULT_TESSERA_IMAGE
              value: "docker.io/quorumengineering/tessera:24.4.2"
            - name: LEADER_ELECTION
              value: "true"
            - name: LOG_LEVEL
              value: info
            - name: TRUST_SPREAD_SECONDS
              value: "600"
            - name: METRICS_PORT
              value: "9402"
            - name: HEALTH_PORT
              value: "9403"
          ports:
            - name: metrics
              containerPort: 9402
            - name: health
              containerPort: 9403
          startupProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            initialDelaySeconds: 550
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 2
            timeoutSeconds: 5
          resources:
            limits:
              memory: 384Mi
            requests:
              cpu: 50m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir:
            sizeLimit: 16Mi
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: operator
            app.kubernetes.io/name: quorum-operator
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: quorum-operator
                    app.kubernetes.io/component: operator
---
# Source: quorum-operator/templates/policy-keys.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-consortium-keys
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  # With Fail, a missing CRD would block every deletion, including those of the namespace controller. Without the CRD nothing uses the keys.
  failurePolicy: Ignore
  paramKind:
    apiVersion: quorum-operator.io/v1alpha1
    kind: Consortium
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: quorum-operator.io/organization, operator: Exists}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [DELETE]
        resources: [namespaces, secrets, persistentvolumeclaims]
  matchConditions:
    # These callers only carry out deletions that were already admitted: of an owner, a namespace, or a resource with
    # deletionPolicy Delete.
    - name: not-a-controller
      expression: >-
        !(request.userInfo.username in ["system:serviceaccount:quorum-system:quorum-operator", "system:kube-controller-manager",
        "system:serviceaccount:kube-system:generic-garbage-collector", "system:serviceaccount:kube-system:namespace-controller"])
    - name: not-already-deleted
      expression: "!has(oldObject.metadata.deletionTimestamp)"
    # A claim that never had a volume holds no data, unless it stands for a restore. volumeName cannot be removed once it is set.
    - name: not-an-unbound-claim
      expression: >-
        request.kind.kind != "PersistentVolumeClaim" || has(oldObject.spec.volumeName) || has(oldObject.spec.dataSource) ||
        has(oldObject.spec.dataSourceRef) || has(oldObject.spec.selector) || "velero.io/restore-name" in oldObject.metadata.?labels.orValue({})
  validations:
    - expression: >-
        !variables.used || oldObject.metadata.?annotations[?"quorum-operator.io/confirm-deletion"].orValue("") == variables.name ||
        variables.kind != "Namespace" && has(namespaceObject.metadata.deletionTimestamp)
      reason: Forbidden
      messageExpression: >-
        variables.kind + " " + variables.name + " is in use by Consortium " + params.metadata.name + " and holds keys or data that cannot be recreated. " +
        "To delete it anyway, check your backup, then run: kubectl annotate --overwrite " + variables.kind.lowerAscii() + " " + variables.name +
        (variables.kind == "Namespace" ? "" : " -n " + variables.namespaceName) + " quorum-operator.io/confirm-deletion=" + variables.name
  variables:
    - name: kind
      expression: request.kind.kind
    # request.name is empty when a collection is deleted.
    - name: name
      expression: oldObject.metadata.name
    - name: namespaceName
      expression: 'variables.kind == "Namespace" ? variables.name : request.namespace'
    - name: own
      expression: >-
        params.spec.organizations.filter(o, o.hosted && variables.namespaceName == o.?namespace.orValue(params.metadata.name + "-" + o.name)).map(o, o.name)
    - name: tessera
      expression: >-
        params.spec.organizations.filter(o, o.hosted && o.?transactionManagers.orValue("") == "Namespace" &&
        variables.namespaceName == o.?namespace.orValue(params.metadata.name + "-" + o.name) + "-tessera").map(o, o.name)
    # A Consortium does not count as using a namespace that belongs to another Consortium.
    - name: owner
      expression: >-
        (variables.kind == "Namespace" ? oldObject.metadata.labels : namespaceObject.metadata.labels)[?"quorum-operator.io/consortium"].orValue("")
    - name: used
      expression: >-
        variables.owner == params.metadata.name && (
        variables.kind == "Namespace" && size(variables.own) + size(variables.tessera) > 0 ||
        variables.kind == "Secret" && size(variables.own) > 0 && (variables.name == "organization-ca" ||
        params.spec.?validators.orValue([]).exists(v, has(v.node) && v.organization in variables.own && variables.name == v.node + "-nodekey")))
---
# Source: quorum-operator/templates/policy-keys.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-node-keys
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  # With Fail, a missing CRD would block every deletion, including those of the namespace controller. Without the CRD nothing uses the keys.
  failurePolicy: Ignore
  paramKind:
    apiVersion: quorum-operator.io/v1alpha1
    kind: QuorumNode
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: quorum-operator.io/organization, operator: Exists}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [DELETE]
        resources: [namespaces, secrets, persistentvolumeclaims]
  matchConditions:
    # These callers only carry out deletions that were already admitted: of an owner, a namespace, or a resource with
    # deletionPolicy Delete.
    - name: not-a-controller
      expression: >-
        !(request.userInfo.username in ["system:serviceaccount:quorum-system:quorum-operator", "system:kube-controller-manager",
        "system:serviceaccount:kube-system:generic-garbage-collector", "system:serviceaccount:kube-system:namespace-controller"])
    - name: not-already-deleted
      expression: "!has(oldObject.metadata.deletionTimestamp)"
    # A claim that never had a volume holds no data, unless it stands for a restore. volumeName cannot be removed once it is set.
    - name: not-an-unbound-claim
      expression: >-
        request.kind.kind != "PersistentVolumeClaim" || has(oldObject.spec.volumeName) || has(oldObject.spec.dataSource) ||
        has(oldObject.spec.dataSourceRef) || has(oldObject.spec.selector) || "velero.io/restore-name" in oldObject.metadata.?labels.orValue({})
  validations:
    - expression: >-
        !variables.used || oldObject.metadata.?annotations[?"quorum-operator.io/confirm-deletion"].orValue("") == variables.name ||
        variables.kind != "Namespace" && has(namespaceObject.metadata.deletionTimestamp)
      reason: Forbidden
      messageExpression: >-
        variables.kind + " " + variables.name + " is in use by QuorumNode " + params.metadata.name + " and holds keys or data that cannot be recreated. " +
        "To delete it anyway, check your backup, then run: kubectl annotate --overwrite " + variables.kind.lowerAscii() + " " + variables.name +
        (variables.kind == "Namespace" ? "" : " -n " + variables.namespaceName) + " quorum-operator.io/confirm-deletion=" + variables.name
  variables:
    - name: kind
      expression: request.kind.kind
    # request.name is empty when a collection is deleted.
    - name: name
      expression: oldObject.metadata.name
    - name: namespaceName
      expression: 'variables.kind == "Namespace" ? variables.name : request.namespace'
    # Chain data is not listed: a node fetches it again from its peers.
    - name: used
      expression: >-
        variables.kind == "Namespace" ||
        variables.kind == "Secret" && variables.name == params.metadata.name + "-nodekey" ||
        variables.kind == "PersistentVolumeClaim" && variables.name == params.metadata.name + "-signer-database"
---
# Source: quorum-operator/templates/policy-keys.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-signer-keys
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  # With Fail, a missing CRD would block every deletion, including those of the namespace controller. Without the CRD nothing uses the keys.
  failurePolicy: Ignore
  paramKind:
    apiVersion: quorum-operator.io/v1alpha1
    kind: HsmSigner
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: quorum-operator.io/organization, operator: Exists}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [DELETE]
        resources: [namespaces, secrets, persistentvolumeclaims]
  matchConditions:
    # These callers only carry out deletions that were already admitted: of an owner, a namespace, or a resource with
    # deletionPolicy Delete.
    - name: not-a-controller
      expression: >-
        !(request.userInfo.username in ["system:serviceaccount:quorum-system:quorum-operator", "system:kube-controller-manager",
        "system:serviceaccount:kube-system:generic-garbage-collector", "system:serviceaccount:kube-system:namespace-controller"])
    - name: not-already-deleted
      expression: "!has(oldObject.metadata.deletionTimestamp)"
    # A claim that never had a volume holds no data, unless it stands for a restore. volumeName cannot be removed once it is set.
    - name: not-an-unbound-claim
      expression: >-
        request.kind.kind != "PersistentVolumeClaim" || has(oldObject.spec.volumeName) || has(oldObject.spec.dataSource) ||
        has(oldObject.spec.dataSourceRef) || has(oldObject.spec.selector) || "velero.io/restore-name" in oldObject.metadata.?labels.orValue({})
  validations:
    - expression: >-
        !variables.used || oldObject.metadata.?annotations[?"quorum-operator.io/confirm-deletion"].orValue("") == variables.name ||
        variables.kind != "Namespace" && has(namespaceObject.metadata.deletionTimestamp)
      reason: Forbidden
      messageExpression: >-
        variables.kind + " " + variables.name + " is in use by HsmSigner " + params.metadata.name + " and holds keys or data that cannot be recreated. " +
        "To delete it anyway, check your backup, then run: kubectl annotate --overwrite " + variables.kind.lowerAscii() + " " + variables.name +
        (variables.kind == "Namespace" ? "" : " -n " + variables.namespaceName) + " quorum-operator.io/confirm-deletion=" + variables.name
  variables:
    - name: kind
      expression: request.kind.kind
    # request.name is empty when a collection is deleted.
    - name: name
      expression: oldObject.metadata.name
    - name: namespaceName
      expression: 'variables.kind == "Namespace" ? variables.name : request.namespace'
    - name: used
      expression: >-
        variables.kind == "Namespace" ||
        variables.kind == "Secret" && (variables.name == params.metadata.name + "-token" ||
        variables.name == params.spec.?token.?pinSecretRef.?name.orValue(params.metadata.name + "-pin")) ||
        variables.kind == "PersistentVolumeClaim" && has(params.spec.database.provision) && variables.name == "data-" + params.metadata.name + "-postgres-0"
---
# Source: quorum-operator/templates/policy-keys.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-tessera-keys
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  # With Fail, a missing CRD would block every deletion, including those of the namespace controller. Without the CRD nothing uses the keys.
  failurePolicy: Ignore
  paramKind:
    apiVersion: quorum-operator.io/v1alpha1
    kind: TesseraNode
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: quorum-operator.io/organization, operator: Exists}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [DELETE]
        resources: [namespaces, secrets, persistentvolumeclaims]
  matchConditions:
    # These callers only carry out deletions that were already admitted: of an owner, a namespace, or a resource with
    # deletionPolicy Delete.
    - name: not-a-controller
      expression: >-
        !(request.userInfo.username in ["system:serviceaccount:quorum-system:quorum-operator", "system:kube-controller-manager",
        "system:serviceaccount:kube-system:generic-garbage-collector", "system:serviceaccount:kube-system:namespace-controller"])
    - name: not-already-deleted
      expression: "!has(oldObject.metadata.deletionTimestamp)"
    # A claim that never had a volume holds no data, unless it stands for a restore. volumeName cannot be removed once it is set.
    - name: not-an-unbound-claim
      expression: >-
        request.kind.kind != "PersistentVolumeClaim" || has(oldObject.spec.volumeName) || has(oldObject.spec.dataSource) ||
        has(oldObject.spec.dataSourceRef) || has(oldObject.spec.selector) || "velero.io/restore-name" in oldObject.metadata.?labels.orValue({})
  validations:
    - expression: >-
        !variables.used || oldObject.metadata.?annotations[?"quorum-operator.io/confirm-deletion"].orValue("") == variables.name ||
        variables.kind != "Namespace" && has(namespaceObject.metadata.deletionTimestamp)
      reason: Forbidden
      messageExpression: >-
        variables.kind + " " + variables.name + " is in use by TesseraNode " + params.metadata.name + " and holds keys or data that cannot be recreated. " +
        "To delete it anyway, check your backup, then run: kubectl annotate --overwrite " + variables.kind.lowerAscii() + " " + variables.name +
        (variables.kind == "Namespace" ? "" : " -n " + variables.namespaceName) + " quorum-operator.io/confirm-deletion=" + variables.name
  variables:
    - name: kind
      expression: request.kind.kind
    # request.name is empty when a collection is deleted.
    - name: name
      expression: oldObject.metadata.name
    - name: namespaceName
      expression: 'variables.kind == "Namespace" ? variables.name : request.namespace'
    - name: declared
      expression: >-
        params.spec.keys.filter(k, !has(k.vault)).map(k,
        has(k.secretRef) ? k.secretRef.name : k.hsmSealed.?secretRef.?name.orValue(params.metadata.name + "-" + k.name + "-sealed"))
    # Rotation appends -g<number> to the Secret's name. The status also lists keys that were removed from the spec
    # without forget-key.
    - name: key
      expression: >-
        variables.declared.exists(base, variables.name == base || variables.name.startsWith(base) && variables.name.substring(size(base)).matches("^-g[0-9]+$")) ||
        params.?status.?keys.orValue([]).exists(k, k.?secretName.orValue("") == variables.name)
    - name: used
      expression: >-
        variables.kind == "Namespace" ||
        variables.kind == "Secret" && (variables.key || has(params.spec.database.embedded) && variables.name == params.metadata.name + "-database") ||
        variables.kind == "PersistentVolumeClaim" && has(params.spec.database.embedded) && variables.name == "data-" + params.metadata.name + "-0"
---
# Source: quorum-operator/templates/policy-operator.yaml
# RBAC can restrict which role the operator binds, but not in which namespaces. These policies confine it to
# organizations' namespaces. Without them, a compromised operator could bind the role in kube-system and read its
# Secrets.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-role-bindings
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [rbac.authorization.k8s.io]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [rolebindings]
  matchConditions:
    - name: by-the-operator
      expression: request.userInfo.username == "system:serviceaccount:quorum-system:quorum-operator"
  validations:
    - expression: >-
        has(namespaceObject.metadata.labels) && "quorum-operator.io/organization" in namespaceObject.metadata.labels
      reason: Forbidden
      messageExpression: >-
        "the operator may create RoleBindings only in namespaces of organizations; " + request.namespace +
        " does not carry the label quorum-operator.io/organization, which a cluster administrator sets"
    - expression: >-
        object.roleRef.kind == "ClusterRole" ? object.roleRef.name == "quorum-operator-organization" : object.roleRef.name.endsWith("-token")
      reason: Forbidden
      message: the operator may bind only ClusterRole quorum-operator-organization and Roles of token Jobs (name ending in -token); a cluster administrator must create other bindings
    - expression: >-
        has(object.subjects) && object.subjects.all(s, s.kind == "ServiceAccount" &&
        (object.roleRef.kind == "ClusterRole" ? s.name == "quorum-operator" && s.namespace == "quorum-system" : s.name.endsWith("-token") && s.namespace == request.namespace))
      reason: Forbidden
      message: the operator may bind quorum-operator-organization to its own ServiceAccount, and a Role of a token Job to the ServiceAccount of that Job (name ending in -token, same namespace); a cluster administrator must create other bindings
---
# Source: quorum-operator/templates/policy-operator.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-namespaces
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [namespaces]
  matchConditions:
    - name: by-the-operator
      expression: request.userInfo.username == "system:serviceaccount:quorum-system:quorum-operator"
  validations:
    - expression: >-
        oldObject == null || (has(oldObject.metadata.labels) && "quorum-operator.io/organization" in oldObject.metadata.labels)
      reason: Forbidden
      messageExpression: >-
        "the operator may not adopt namespace " + object.metadata.name + ": a cluster administrator adopts it with the labels quorum-operator.io/consortium and quorum-operator.io/organization"
    - expression: >-
        has(object.metadata.labels) && "quorum-operator.io/organization" in object.metadata.labels && "quorum-operator.io/consortium" in object.metadata.labels
      reason: Forbidden
      message: a namespace that the operator writes must carry the labels quorum-operator.io/consortium and quorum-operator.io/organization
    - expression: >-
        !(object.metadata.name in ["default", "quorum-system"]) && !object.metadata.name.startsWith("kube-")
      reason: Forbidden
      message: system namespaces and the operator's namespace cannot belong to an organization; set another namespace in the Consortium
    # Rancher's verb updatepsa cannot be limited to one level. The other Pod Security labels may come from a mutating webhook.
    - expression: >-
        [object.metadata.?labels[?"pod-security.kubernetes.io/enforce"].orValue("")].all(level, level == "restricted" ||
        level == (oldObject == null ? "" : string(oldObject.metadata.?labels[?"pod-security.kubernetes.io/enforce"].orValue(""))))
      reason: Forbidden
      message: the operator may set the label pod-security.kubernetes.io/enforce only to restricted, and may not remove it
---
# Source: quorum-operator/templates/policy-operator.yaml
# The operator may not edit its custom resources, so a compromised operator can neither change a node's image nor
# confirm a removal. Status is a subresource with its own permission.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-own-resources
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [quorum-operator.io]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [consortiums, quorumnodes, tesseranodes, hsmsigners, quorumbackups]
  matchConditions:
    - name: by-the-operator
      expression: request.userInfo.username == "system:serviceaccount:quorum-system:quorum-operator"
  variables:
    - name: labels
      expression: "has(object.metadata.labels) ? object.metadata.labels : {}"
    - name: oldLabels
      expression: "has(oldObject.metadata.labels) ? oldObject.metadata.labels : {}"
    - name: annotations
      expression: "has(object.metadata.annotations) ? object.metadata.annotations : {}"
    - name: oldAnnotations
      expression: "has(oldObject.metadata.annotations) ? oldObject.metadata.annotations : {}"
    - name: finalizers
      expression: "has(object.metadata.finalizers) ? object.metadata.finalizers : []"
    - name: oldFinalizers
      expression: "has(oldObject.metadata.finalizers) ? oldObject.metadata.finalizers : []"
  validations:
    - expression: object.spec == oldObject.spec
      reason: Forbidden
      message: the operator may not change spec; only users may
    - expression: variables.labels == variables.oldLabels && variables.annotations == variables.oldAnnotations
      reason: Forbidden
      message: the operator may not change labels or annotations of its custom resources; only users may set annotations such as quorum-operator.io/confirm-removal
    - expression: >-
        variables.finalizers.filter(f, f != "quorum-operator.io/vote-out") == variables.oldFinalizers.filter(f, f != "quorum-operator.io/vote-out")
      reason: Forbidden
      message: the operator may set and remove only its own finalizer, quorum-operator.io/vote-out
---
# Source: quorum-operator/templates/policy-organization.yaml
# Only the operator creates workloads in an organization's namespace. The exception is client applications (label
# quorum-operator.io/client), which may not use the labels of ledger pods or the operator's ServiceAccounts, Secrets and
# volumes. Without this policy, any user who can create pods there could read node keys, or have the ledger's Services
# and NetworkPolicies select their pod.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-workloads
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: quorum-operator.io/organization, operator: Exists}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [pods, pods/status, pods/resize, replicationcontrollers, replicationcontrollers/scale]
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [deployments, deployments/scale, statefulsets, statefulsets/scale, daemonsets, replicasets, replicasets/scale]
      - apiGroups: [batch]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [jobs, cronjobs]
  variables:
    - name: operator
      expression: request.userInfo.username == "system:serviceaccount:quorum-system:quorum-operator"
    - name: system
      expression: >-
        request.userInfo.username.matches("^system:serviceaccount:kube-system:(generic-garbage-collector|(cronjob|daemon-set|deployment|ephemeral-volume|job|namespace|replicaset|replication|statefulset)-controller)$") ||
        request.userInfo.username in ["system:kube-controller-manager", "system:kube-scheduler", "system:apiserver"]
    - name: said
      expression: "namespaceObject != null && has(namespaceObject.metadata.annotations) ? namespaceObject.metadata.annotations : {}"
    - name: declared
      expression: >-
        "quorum-operator.io/break-glass-until" in variables.said && "quorum-operator.io/break-glass-reason" in variables.said &&
        "quorum-operator.io/break-glass-by" in variables.said
    - name: inGroup
      expression: has(request.userInfo.groups) && "quorum-operator:break-glass" in request.userInfo.groups
    - name: breakGlass
      expression: variables.inGroup && variables.declared
    - name: used
      expression: >-
        variables.breakGlass ? request.userInfo.username + " used break-glass for " + request.operation + " of " + request.resource.resource +
        (has(request.subResource) && request.subResource != "" ? "/" + request.subResource : "") + " " + request.namespace + "/" +
        (has(request.name) ? request.name : "") + ", declared by " +
        variables.said["quorum-operator.io/break-glass-by"] + " until " + variables.said["quorum-operator.io/break-glass-until"] + ": " +
        variables.said["quorum-operator.io/break-glass-reason"] : ""
    - name: excepted
      expression: >-
        request.userInfo.username in [] ||
        (has(request.userInfo.groups) && request.userInfo.groups.exists(g, g in []))
    - name: ours
      expression: variables.operator || variables.system || variables.breakGlass || variables.excepted
    - name: versions
      expression: 'request.operation == "UPDATE" ? [object, oldObject] : [object]'
    - name: templates
      expression: >-
        variables.versions.map(o, o.kind == "CronJob" ? o.spec.jobTemplate.spec.template : o.spec.?template.orValue(o))
    - name: volumes
      expression: variables.templates.map(t, t.spec.?volumes.orValue([]))
    # Key ca.crt is public.
    - name: mountedSecrets
      expression: >-
        variables.volumes.map(volumes, volumes.map(v, ([?v.?secret] + v.?projected.?sources.orValue([]).map(s, has(s.secret), s.secret)).map(s,
        size(s.?items.orValue([])) == 0 || s.items.exists(item, item.key != "ca.crt"), s.?secretName.or(s.?name).orValue("")).join(",")).join(","))
    - name: variableSecrets
      expression: >-
        variables.templates.map(t, (t.spec.?containers.orValue([]) + t.spec.?initContainers.orValue([]) + t.spec.?ephemeralContainers.orValue([])).map(c,
        (c.?env.orValue([]).map(e, e.?valueFrom.?secretKeyRef.?key.orValue("ca.crt") != "ca.crt", e.valueFrom.secretKeyRef.?name.orValue("")) +
        c.?envFrom.orValue([]).map(e, e.?secretRef.?name.orValue(""))).join(",")).join(","))
    - name: driverSecrets
      expression: >-
        variables.volumes.map(volumes, volumes.map(v,
        [?v.?csi.?nodePublishSecretRef.?name,
        ?v.?azureFile.?secretName,
        ?v.?cephfs.?secretRef.?name,
        ?v.?cinder.?secretRef.?name,
        ?v.?flexVolume.?secretRef.?name,
        ?v.?iscsi.?secretRef.?name,
        ?v.?rbd.?secretRef.?name,
        ?v.?scaleIO.?secretRef.?name,
        ?v.?storageos.?secretRef.?name].join(",")).join(","))
    - name: uses
      expression: >-
        (request.operation == "UPDATE" ? [0, 1] : [0]).map(i,
        [variables.mountedSecrets[i], variables.variableSecrets[i], variables.driverSecrets[i]].join(",").split(",").map(name, name != "", "Secret " + name) +
        (variables.volumes[i].map(v, has(v.persistentVolumeClaim), v.persistentVolumeClaim.claimName) +
        ([variables.versions[i]] + variables.versions[i].spec.?volumeClaimTemplates.orValue([]) + variables.volumes[i].map(v, has(v.ephemeral), v.ephemeral.volumeClaimTemplate))
        .map(claim, claim.?spec.?dataSourceRef.or(claim.?spec.?dataSource).orValue({}))
        .map(source, source.?kind.orValue("") == "PersistentVolumeClaim", source.?name.orValue(""))).map(name, "PersistentVolumeClaim " + string(name)))
    # A StatefulSet adopts existing claims named <template>-<StatefulSet>-<ordinal>. Its templates cannot change.
    - name: claimPrefixes
      expression: >-
        object.spec.?volumeClaimTemplates.orValue([]).map(t, request.operation == "CREATE",
        "PersistentVolumeClaim " + string(t.?metadata.?name.orValue("")) + "-" + string(object.metadata.name) + "-")
    - name: inertMetadata
      expression: >-
        request.operation == "UPDATE" && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences &&
        [[object, oldObject], [oldObject, object]].all(pair,
        pair[0].metadata.?finalizers.orValue([]).all(name, name in pair[1].metadata.?finalizers.orValue([]) ||
        !(name.startsWith("quorum-operator.io/") || name in ["orphan", "foregroundDeletion"])) &&
        pair[0].metadata.?labels.orValue({}).all(key, pair[0].metadata.?labels[?key] == pair[1].metadata.?labels[?key] ||
        !key.matches("^(quorum-operator[.]io/.*|app[.]kubernetes[.]io/(name|instance|managed-by)|pod-template-hash|networking[.]k8s[.]io/.*)$")) &&
        pair[0].metadata.?annotations.orValue({}).all(key, !key.startsWith("quorum-operator.io/") ||
        key in ["quorum-operator.io/rotate", "quorum-operator.io/confirm-deletion"] || pair[0].metadata.?annotations[?key] == pair[1].metadata.?annotations[?key]))
    # Updates that change no pod are left to RBAC. Any label of a pod counts as a change, because a cluster-wide network
    # policy or a service mesh may select it. Scaling has its own validation.
    - name: unchanged
      expression: >-
        object.kind == "Scale" || request.operation == "UPDATE" && object.spec == oldObject.spec &&
        (object.metadata.?labels.orValue({}) == oldObject.metadata.?labels.orValue({}) || object.kind != "Pod" && variables.inertMetadata)
    - name: template
      expression: variables.templates[0]
    - name: labels
      expression: "has(variables.template.metadata.labels) ? variables.template.metadata.labels : {}"
    - name: pod
      expression: variables.template.spec
    - name: containers
      expression: "variables.pod.containers + (has(variables.pod.initContainers) ? variables.pod.initContainers : [])"
    # A storage driver keeps a Secret that it already has, and its own Secret is commonly named <name>-credentials.
    - name: secrets
      expression: >-
        (has(variables.pod.volumes) ? variables.pod.volumes.filter(v, has(v.secret)).map(v, v.secret.secretName) +
        variables.pod.volumes.filter(v, has(v.projected) && has(v.projected.sources)).map(v, v.projected.sources.filter(s, has(s.secret)).map(s, s.secret.name).join(",")) : []) +
        variables.containers.filter(c, has(c.envFrom)).map(c, c.envFrom.filter(e, has(e.secretRef)).map(e, e.secretRef.name).join(",")) +
        variables.containers.filter(c, has(c.env)).map(c, c.env.filter(e, has(e.valueFrom) && has(e.valueFrom.secretKeyRef)).map(e, e.valueFrom.secretKeyRef.name).join(",")) +
        variables.driverSecrets[0].split(",").filter(name, !name.endsWith("-credentials") && !(request.operation == "UPDATE" && name in variables.driverSecrets[1].split(",")))
    - name: claims
      expression: >-
        has(variables.pod.volumes) ? variables.pod.volumes.filter(v, has(v.persistentVolumeClaim)).map(v, v.persistentVolumeClaim.claimName) : []
    # A StatefulSet adopts an existing claim named <template>-<StatefulSet>-<ordinal>, such as that of a deleted node.
    - name: claimTemplates
      expression: >-
        object.kind == "StatefulSet" && request.operation == "CREATE" && has(object.spec.volumeClaimTemplates) ? object.spec.volumeClaimTemplates.map(t, t.metadata.name) : []
    # The labels of the stored object, as key=value. A Scale has only the selector.
    - name: stored
      expression: >-
        oldObject == null ? [] : object.kind == "Scale" ? string(oldObject.?status.?selector.orValue("")).split(",") :
        oldObject.metadata.?labels.orValue({}).map(key, string(key) + "=" + string(oldObject.metadata.labels[key]))
    - name: component
      expression: variables.stored.filter(label, label.startsWith("quorum-operator.io/component=")).map(label, label.split("=")[1]).join()
    - name: instance
      expression: variables.stored.filter(label, label.startsWith("app.kubernetes.io/instance=")).map(label, label.split("=")[1]).join()
    # What to do instead of kubectl rollout restart, set image, set resources and scale, by component.
    - name: advice
      expression: >-
        {
        "node": {
        "restart": "To restart it, run: kubectl quorum restart NAME -n NAMESPACE.",
        "edit": "To change it, edit QuorumNode NAME: spec.image, spec.resources, spec.gateway.resources, spec.extraArgs or spec.pod.",
        "scale": "A second replica would use the same key. Create or delete a QuorumNode instead. docs/data-loss.md says when deleting one loses data."},
        "tessera": {
        "restart": "kubectl quorum restart is only for QuorumNodes. To restart Tessera, give any annotation in spec.pod.annotations of TesseraNode NAME a new value.",
        "edit": "To change it, edit TesseraNode NAME: spec.image, spec.resources, spec.sidecar.resources, spec.replicas or spec.pod.",
        "scale": "Set spec.replicas of TesseraNode NAME instead."},
        "signer": {
        "restart": "kubectl quorum restart is only for QuorumNodes. To restart the gateways, delete their pods one at a time.",
        "edit": "To change it, edit HsmSigner NAME: spec.gateway.resources, spec.module or spec.pod. The gateway's image is the Helm value images.sidecar.",
        "scale": "Set spec.replicas of HsmSigner NAME instead."},
        "postgres": {
        "restart": "kubectl quorum restart is only for QuorumNodes. To restart the database, which interrupts signing, run: kubectl delete pod NAME-postgres-0 -n NAMESPACE.",
        "edit": "To change it, edit HsmSigner NAME: spec.database.provision or spec.pod. Its CPU and memory are fixed.",
        "scale": "The provisioned database of HsmSigner NAME has one pod. For replicas, use an external database (see docs/database.md)."}
        }[?variables.component].orValue({})
  validations:
    # First, because only the first refusal is shown.
    - expression: variables.ours || variables.unchanged || size(variables.advice) == 0
      reason: Forbidden
      messageExpression: >-
        request.resource.resource + " " + request.name + " in " + request.namespace + " is managed by the operator and cannot be edited. " +
        (variables.advice["restart"] + " " + variables.advice["edit"]).replace("NAMESPACE", request.namespace).replace("NAME", variables.instance)
    - expression: variables.ours || object.kind == "Scale" || variables.component == "" || variables.inertMetadata
      reason: Forbidden
      messageExpression: >-
        request.resource.resource + " " + request.name + " in " + request.namespace + " is managed by the operator. Its owner references, and the labels, annotations and finalizers that the operator or the garbage collector reads, cannot be changed. In an emergency, a member of group quorum-operator:break-glass can get access by annotating the namespace with quorum-operator.io/break-glass-reason, -until and -by (see docs/security-model.md)."
    # Add-ons in kube-system need no client label. The validations below still keep their pods from the ledger.
    - expression: >-
        variables.ours || variables.unchanged || request.userInfo.username.startsWith("system:serviceaccount:kube-system:") ||
        ("quorum-operator.io/client" in variables.labels && variables.labels["quorum-operator.io/client"] == "true")
      reason: Forbidden
      messageExpression: >-
        "in the namespace of an organization (" + request.namespace + ") only the operator creates workloads. To run a client application here, give its pods the label quorum-operator.io/client: \"true\". Run other workloads in another namespace. In an emergency, a member of group quorum-operator:break-glass can get access by annotating the namespace with quorum-operator.io/break-glass-reason, -until and -by (see docs/security-model.md)."
    - expression: >-
        variables.ours || variables.unchanged || !variables.labels.exists(key, key.startsWith("quorum-operator.io/") &&
        key != "quorum-operator.io/client" || key == "app.kubernetes.io/managed-by" && variables.labels[key] == "quorum-operator")
      reason: Forbidden
      message: >-
        client pods must not have labels that select ledger pods. Remove quorum-operator.io/* (except quorum-operator.io/client) and
        app.kubernetes.io/managed-by=quorum-operator
    - expression: >-
        variables.ours || variables.unchanged || !has(variables.pod.serviceAccountName) || !variables.pod.serviceAccountName.endsWith("-token")
      reason: Forbidden
      message: client pods must not use the ServiceAccount of a token Job or a backup (name ending in -token), because it can read keys or backups. Use another ServiceAccount
    - expression: >-
        variables.ours || variables.unchanged || !variables.secrets.exists(names, names.split(",").exists(name,
        name == "organization-ca" || name.matches("-(nodekey|pin|token|keys|sealed|tls|postgres|database|credentials|nodes-ca)(-g[0-9]+)?$|-config-[0-9a-f]{8}$")))
      reason: Forbidden
      message: >-
        client pods must not use the ledger's Secrets: organization-ca, and names ending in -nodekey, -pin, -token, -keys, -sealed, -tls, -postgres, -database, -credentials or -nodes-ca (optionally followed by
        -g<number>), or in -config-<8 hex digits>. Read the CA certificate from ConfigMap organization-ca, and give your own Secrets other names
    - expression: >-
        variables.ours || variables.unchanged || !variables.claims.exists(name, name.matches("^data-.+-[0-9]+$|-signer-database$"))
      reason: Forbidden
      message: >-
        client pods must not mount the ledger's volumes, which hold chain data, private state and databases: claims named data-<name>-<number> or <name>-signer-database.
        Use a claim with another name
    - expression: >-
        variables.ours || variables.unchanged || !variables.claimTemplates.exists(name, name == "data" || name.startsWith("data-"))
      reason: Forbidden
      message: >-
        a client StatefulSet must not have a volumeClaimTemplate named data or data-<name>: its pods could mount the volume of an existing or deleted node with the same name.
        Rename the template
    # The policies quorum-operator-*-references admit a request that exceeds CEL's cost limit.
    - expression: >-
        variables.ours || variables.unchanged || request.operation == "UPDATE" && variables.uses[0] == variables.uses[1] ||
        [variables.uses[0] + variables.claimPrefixes].all(names, size(names) <= 500 && size(names.join()) <= 32000)
      reason: Forbidden
      message: a client pod can have at most 500 references to Secrets and claims, of 32,000 characters in total. Use envFrom instead of one variable per key
    # System controllers are not exempt, because any user's HorizontalPodAutoscaler acts through one.
    - expression: >-
        object.kind != "Scale" || variables.operator || variables.breakGlass || variables.excepted || object.spec == oldObject.spec ||
        !(has(oldObject.status.selector) && oldObject.status.selector.contains("quorum-operator.io/component"))
      reason: Forbidden
      messageExpression: >-
        request.resource.resource + " " + request.name + " in " + request.namespace + " is managed by the operator and cannot be scaled. " +
        variables.advice[?"scale"].orValue("Change the custom resource instead.").replace("NAME", variables.instance) + " Remove any HorizontalPodAutoscaler that targets it. In an emergency, a member of group quorum-operator:break-glass can get access by annotating the namespace with quorum-operator.io/break-glass-reason, -until and -by (see docs/security-model.md)."
  auditAnnotations:
    - key: break-glass
      valueExpression: variables.used
---
# Source: quorum-operator/templates/policy-organization.yaml
# NetworkPolicies are additive, so one permissive policy would undo the operator's. Users may create them only for
# client pods, for CloudNativePG Clusters (which store Tessera payloads), for DNS, or without any rule. Users may not
# edit or delete the operator's policies, the genesis or the CAs, and may not clone a node's volume.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-guarded-objects
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: quorum-operator.io/organization, operator: Exists}
    resourceRules:
      - apiGroups: [networking.k8s.io]
        apiVersions: [v1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [networkpolicies]
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE, DELETE]
        resources: [configmaps, secrets]
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [persistentvolumeclaims]
  variables:
    - name: operator
      expression: request.userInfo.username == "system:serviceaccount:quorum-system:quorum-operator"
    - name: system
      expression: >-
        request.userInfo.username.matches("^system:serviceaccount:kube-system:(generic-garbage-collector|(cronjob|daemon-set|deployment|ephemeral-volume|job|namespace|replicaset|replication|statefulset)-controller)$") ||
        request.userInfo.username in ["system:kube-controller-manager", "system:kube-scheduler", "system:apiserver"]
    - name: said
      expression: "namespaceObject != null && has(namespaceObject.metadata.annotations) ? namespaceObject.metadata.annotations : {}"
    - name: declared
      expression: >-
        "quorum-operator.io/break-glass-until" in variables.said && "quorum-operator.io/break-glass-reason" in variables.said &&
        "quorum-operator.io/break-glass-by" in variables.said
    - name: inGroup
      expression: has(request.userInfo.groups) && "quorum-operator:break-glass" in request.userInfo.groups
    - name: breakGlass
      expression: variables.inGroup && variables.declared
    - name: used
      expression: >-
        variables.breakGlass ? request.userInfo.username + " used break-glass for " + request.operation + " of " + request.resource.resource +
        (has(request.subResource) && request.subResource != "" ? "/" + request.subResource : "") + " " + request.namespace + "/" +
        (has(request.name) ? request.name : "") + ", declared by " +
        variables.said["quorum-operator.io/break-glass-by"] + " until " + variables.said["quorum-operator.io/break-glass-until"] + ": " +
        variables.said["quorum-operator.io/break-glass-reason"] : ""
    - name: ours
      expression: variables.operator || variables.system || variables.breakGlass
    - name: before
      expression: "request.operation == 'CREATE' ? object : oldObject"
    - name: consortium
      expression: "'quorum-operator.io/consortium' in namespaceObject.metadata.labels ? namespaceObject.metadata.labels['quorum-operator.io/consortium'] : ''"
    - name: labelsBefore
      expression: "has(variables.before.metadata.labels) ? variables.before.metadata.labels : {}"
    # request.name is empty when a collection is deleted, but each object is admitted separately.
    - name: guarded
      expression: >-
        request.resource.resource == "networkpolicies" ? "app.kubernetes.io/managed-by" in variables.labelsBefore && variables.labelsBefore["app.kubernetes.io/managed-by"] == "quorum-operator" :
        request.resource.resource == "persistentvolumeclaims" ? has(object.spec.dataSourceRef) && object.spec.dataSourceRef.kind == "PersistentVolumeClaim" && object.spec.dataSourceRef.name.matches("^data-.+-[0-9]+$|-signer-database$") :
        request.resource.resource == "configmaps" ? variables.before.metadata.name in [variables.consortium + "-genesis", "organization-ca", "operator-ca", "members-ca"] :
        variables.before.metadata.name == "organization-ca" || variables.before.metadata.name.endsWith("-nodes-ca")
    - name: inertMetadata
      expression: >-
        request.operation == "UPDATE" && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences &&
        [[object, oldObject], [oldObject, object]].all(pair,
        pair[0].metadata.?finalizers.orValue([]).all(name, name in pair[1].metadata.?finalizers.orValue([]) ||
        !(name.startsWith("quorum-operator.io/") || name in ["orphan", "foregroundDeletion"])) &&
        pair[0].metadata.?labels.orValue({}).all(key, pair[0].metadata.?labels[?key] == pair[1].metadata.?labels[?key] ||
        !key.matches("^(quorum-operator[.]io/.*|app[.]kubernetes[.]io/(name|instance|managed-by)|pod-template-hash|networking[.]k8s[.]io/.*)$")) &&
        pair[0].metadata.?annotations.orValue({}).all(key, !key.startsWith("quorum-operator.io/") ||
        key in ["quorum-operator.io/rotate", "quorum-operator.io/confirm-deletion"] || pair[0].metadata.?annotations[?key] == pair[1].metadata.?annotations[?key]))
    # Other controllers may keep their own metadata here: EKS enforces a NetworkPolicy only after adding its finalizer.
    # An immutable object cannot be rotated. A finalizer on the genesis would keep a wrong import from being replaced.
    - name: harmless
      expression: >-
        variables.inertMetadata && (object.kind != "ConfigMap" || object.metadata.name != variables.consortium + "-genesis" ||
        object.metadata.?finalizers.orValue([]).all(name, name in oldObject.metadata.?finalizers.orValue([]))) &&
        object.?spec == oldObject.?spec && object.?data == oldObject.?data && object.?binaryData == oldObject.?binaryData && object.?immutable == oldObject.?immutable
    # The operator's pods never have these labels, so such a policy cannot select them.
    - name: clientPolicy
      expression: >-
        request.resource.resource == "networkpolicies" && request.operation != "DELETE" && has(object.spec.podSelector.matchLabels) &&
        ("quorum-operator.io/client" in object.spec.podSelector.matchLabels && object.spec.podSelector.matchLabels["quorum-operator.io/client"] == "true" ||
        "cnpg.io/cluster" in object.spec.podSelector.matchLabels)
    # A policy without rules allows nothing, and takes nothing from what other policies allow.
    - name: denyOnlyPolicy
      expression: >-
        request.resource.resource == "networkpolicies" && request.operation != "DELETE" &&
        object.spec.?ingress.orValue([]).size() == 0 && object.spec.?egress.orValue([]).size() == 0
    # Egress to the DNS ports of pods, private ranges or single addresses. A rule without ports or peers would allow all of them.
    - name: dnsPolicy
      expression: >-
        request.resource.resource == "networkpolicies" && request.operation != "DELETE" &&
        object.spec.?ingress.orValue([]).size() == 0 && object.spec.?egress.orValue([]).size() > 0 &&
        object.spec.egress.all(rule, rule.?ports.orValue([]).size() > 0 && rule.?to.orValue([]).size() > 0 &&
        rule.ports.all(p, has(p.port) && string(p.port) in ["53", "5353"] && !has(p.endPort) && p.protocol in ["UDP", "TCP"]) &&
        rule.to.all(peer, !has(peer.ipBlock) || peer.ipBlock.cidr.matches("^([0-9.]+/32|[0-9a-fA-F:]+/128|10[.][0-9.]+/([89]|[1-3][0-9])|172[.](1[6-9]|2[0-9]|3[01])[.][0-9.]+/(1[2-9]|[23][0-9])|(192[.]168|169[.]254)[.][0-9.]+/(1[6-9]|[23][0-9])|[fF][dD][0-9a-fA-F]{2}:[0-9a-fA-F:]+/([89]|[1-9][0-9]+))$")))
  validations:
    - expression: variables.ours || !(request.operation in ["UPDATE", "DELETE"]) || !variables.guarded || variables.harmless
      reason: Forbidden
      messageExpression: >-
        request.resource.resource + " " + variables.before.metadata.name + " in " + request.namespace + " is managed by the operator and cannot be edited or deleted. Change the custom resource instead. In an emergency, a member of group quorum-operator:break-glass can get access by annotating the namespace with quorum-operator.io/break-glass-reason, -until and -by (see docs/security-model.md)."
    - expression: >-
        variables.ours || request.resource.resource != "networkpolicies" || request.operation == "DELETE" || variables.guarded ||
        variables.harmless || variables.denyOnlyPolicy || variables.clientPolicy || variables.dnsPolicy
      reason: Forbidden
      messageExpression: >-
        "NetworkPolicies are additive, so a new one could allow traffic that the operator denies. In " + request.namespace + " you can create them only without any rule, for your own pods (podSelector.matchLabels with quorum-operator.io/client: \"true\", or with cnpg.io/cluster for a database), or for DNS only (egress to ports 53 and 5353 of pods, private ranges or single addresses; or set the Helm value networkPolicy.dns). In an emergency, a member of group quorum-operator:break-glass can get access by annotating the namespace with quorum-operator.io/break-glass-reason, -until and -by (see docs/security-model.md)."
    - expression: >-
        variables.ours || request.resource.resource != "networkpolicies" || request.operation != "CREATE" && variables.guarded ||
        request.operation == "DELETE" || object.metadata.?labels[?"app.kubernetes.io/managed-by"].orValue("") != "quorum-operator"
      reason: Forbidden
      message: only the operator can create a NetworkPolicy with the label app.kubernetes.io/managed-by=quorum-operator
    # System controllers are not exempt, because they create claims on behalf of pods and StatefulSets.
    - expression: variables.operator || variables.breakGlass || request.resource.resource != "persistentvolumeclaims" || !variables.guarded
      reason: Forbidden
      messageExpression: >-
        "claim " + object.spec.dataSourceRef.name + " in " + request.namespace + " holds chain data, private state or a database and cannot be cloned. Use a QuorumBackup instead. In an emergency, a member of group quorum-operator:break-glass can get access by annotating the namespace with quorum-operator.io/break-glass-reason, -until and -by (see docs/security-model.md)."
  auditAnnotations:
    - key: break-glass
      valueExpression: >-
        variables.guarded ? variables.used : ""
---
# Source: quorum-operator/templates/policy-organization.yaml
# Network plugins have their own policy kinds, which add to or take precedence over NetworkPolicies. Their cluster-wide
# kinds are left to cluster administrators.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-plugin-policies
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: quorum-operator.io/organization, operator: Exists}
    resourceRules:
      - apiGroups: [cilium.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [ciliumnetworkpolicies]
      - apiGroups: [crd.projectcalico.org, projectcalico.org, crd.antrea.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [networkpolicies]
      - apiGroups: [networking.k8s.aws, networking.gke.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [applicationnetworkpolicies, fqdnnetworkpolicies]
      - apiGroups: [networking.k8s.aws]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [policyendpoints]
  variables:
    - name: operator
      expression: request.userInfo.username == "system:serviceaccount:quorum-system:quorum-operator"
    - name: system
      expression: >-
        request.userInfo.username.matches("^system:serviceaccount:kube-system:(generic-garbage-collector|(cronjob|daemon-set|deployment|ephemeral-volume|job|namespace|replicaset|replication|statefulset)-controller)$") ||
        request.userInfo.username in ["system:kube-controller-manager", "system:kube-scheduler", "system:apiserver"]
    - name: said
      expression: "namespaceObject != null && has(namespaceObject.metadata.annotations) ? namespaceObject.metadata.annotations : {}"
    - name: declared
      expression: >-
        "quorum-operator.io/break-glass-until" in variables.said && "quorum-operator.io/break-glass-reason" in variables.said &&
        "quorum-operator.io/break-glass-by" in variables.said
    - name: inGroup
      expression: has(request.userInfo.groups) && "quorum-operator:break-glass" in request.userInfo.groups
    - name: breakGlass
      expression: variables.inGroup && variables.declared
    - name: used
      expression: >-
        variables.breakGlass ? request.userInfo.username + " used break-glass for " + request.operation + " of " + request.resource.resource +
        (has(request.subResource) && request.subResource != "" ? "/" + request.subResource : "") + " " + request.namespace + "/" +
        (has(request.name) ? request.name : "") + ", declared by " +
        variables.said["quorum-operator.io/break-glass-by"] + " until " + variables.said["quorum-operator.io/break-glass-until"] + ": " +
        variables.said["quorum-operator.io/break-glass-reason"] : ""
    - name: excepted
      expression: >-
        request.userInfo.username in [] ||
        (has(request.userInfo.groups) && request.userInfo.groups.exists(g, g in []))
    - name: ours
      expression: variables.operator || variables.system || variables.breakGlass || variables.excepted
    - name: inertMetadata
      expression: >-
        request.operation == "UPDATE" && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences &&
        [[object, oldObject], [oldObject, object]].all(pair,
        pair[0].metadata.?finalizers.orValue([]).all(name, name in pair[1].metadata.?finalizers.orValue([]) ||
        !(name.startsWith("quorum-operator.io/") || name in ["orphan", "foregroundDeletion"])) &&
        pair[0].metadata.?labels.orValue({}).all(key, pair[0].metadata.?labels[?key] == pair[1].metadata.?labels[?key] ||
        !key.matches("^(quorum-operator[.]io/.*|app[.]kubernetes[.]io/(name|instance|managed-by)|pod-template-hash|networking[.]k8s[.]io/.*)$")) &&
        pair[0].metadata.?annotations.orValue({}).all(key, !key.startsWith("quorum-operator.io/") ||
        key in ["quorum-operator.io/rotate", "quorum-operator.io/confirm-deletion"] || pair[0].metadata.?annotations[?key] == pair[1].metadata.?annotations[?key]))
    - name: unchanged
      expression: request.operation == "UPDATE" && object.?spec == oldObject.?spec && object.?specs == oldObject.?specs
  validations:
    # EKS enforces PolicyEndpoints, which its controller derives from NetworkPolicies. Admission cannot compare the two, so
    # the author decides: the EKS control plane, or the same controller installed from its chart.
    - expression: >-
        request.resource.resource != "policyendpoints" || variables.ours || variables.unchanged && variables.inertMetadata ||
        request.userInfo.username.startsWith("eks:") || request.userInfo.username == "system:serviceaccount:kube-system:amazon-network-policy-controller-k8s"
      reason: Forbidden
      messageExpression: >-
        "PolicyEndpoints enforce the NetworkPolicies in " + request.namespace + ", so only the network policy controller of EKS can write or delete them. If " + request.userInfo.username + " is that controller, add it to the Helm value admissionPolicies.workloads.allowedUsers. In an emergency, a member of group quorum-operator:break-glass can get access by annotating the namespace with quorum-operator.io/break-glass-reason, -until and -by (see docs/security-model.md)."
    - expression: request.resource.resource == "policyendpoints" || variables.operator || variables.system || variables.breakGlass || variables.unchanged
      reason: Forbidden
      messageExpression: >-
        request.resource.resource + "." + request.resource.group + " cannot be created or edited in " + request.namespace + ", because they could allow traffic that the operator denies. Use a networking.k8s.io NetworkPolicy for client pods (podSelector.matchLabels with quorum-operator.io/client: \"true\"). In an emergency, a member of group quorum-operator:break-glass can get access by annotating the namespace with quorum-operator.io/break-glass-reason, -until and -by (see docs/security-model.md)."
  auditAnnotations:
    - key: break-glass
      valueExpression: variables.used
---
# Source: quorum-operator/templates/policy-organization.yaml
# Tags are mutable, so every pod must pin its images by digest, whoever creates it. Development is exempt. The operator
# labels each namespace with its Consortium's environment, and an unlabelled namespace is not exempt.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-image-digests
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: quorum-operator.io/organization, operator: Exists}
        - {key: quorum-operator.io/environment, operator: NotIn, values: [Development]}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [pods, pods/ephemeralcontainers]
  variables:
    # The images of the new pod spec, followed by those of the old spec on an update.
    - name: images
      expression: >-
        (request.operation == "UPDATE" ? [object.spec, oldObject.spec] : [object.spec]).map(spec,
        spec.containers.map(c, c.image) + (has(spec.initContainers) ? spec.initContainers.map(c, c.image) : []) +
        (has(spec.ephemeralContainers) ? spec.ephemeralContainers.map(c, c.image) : []))
    # An admitted pod may keep its images, because its metadata must remain updatable until it is deleted.
    - name: loose
      expression: >-
        variables.images[0].filter(image, !image.matches("@sha256:[0-9a-f]{64}$") && !(request.operation == "UPDATE" && image in variables.images[1]))
  validations:
    - expression: variables.loose.size() == 0
      reason: Forbidden
      messageExpression: >-
        "images in namespace " + request.namespace + " must be pinned by digest (<registry>/<name>:<tag>@sha256:<digest>), because its environment is not Development. Not pinned: " + variables.loose.join(", ")
---
# Source: quorum-operator/templates/policy-organization.yaml
# A finalizer keeps a validator until it is voted out. Foreground deletion, which is Argo CD's default, deletes the
# validator's pod and possibly its volume first, regardless of the finalizer, and they are not recreated. The namespace
# controller deletes in the background.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-validator-deletion
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [quorum-operator.io]
        apiVersions: ["*"]
        operations: [DELETE]
        resources: [quorumnodes]
  matchConditions:
    - name: in-the-foreground
      expression: request.options.?propagationPolicy.orValue("") == "Foreground"
  validations:
    - expression: >-
        !("quorum-operator.io/vote-out" in oldObject.metadata.?finalizers.orValue([]))
      reason: Forbidden
      messageExpression: >-
        "validator " + oldObject.metadata.name + " in " + request.namespace + " cannot be deleted in the foreground: Kubernetes would stop its pod before it is voted out. Use background deletion. With kubectl, omit --cascade=foreground. With Argo CD, set PrunePropagationPolicy=background in syncOptions, and before you delete a whole application, give it the finalizer resources-finalizer.argocd.argoproj.io/background"
---
# Source: quorum-operator/templates/policy-references.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-backup-references
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  # With Fail, a CRD that is missing or not loaded yet would block every pod, including those of running workloads.
  failurePolicy: Ignore
  paramKind:
    apiVersion: quorum-operator.io/v1alpha1
    kind: QuorumBackup
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: quorum-operator.io/organization, operator: Exists}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [pods, pods/ephemeralcontainers, replicationcontrollers, persistentvolumeclaims]
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [deployments, statefulsets, daemonsets, replicasets]
      - apiGroups: [batch]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [jobs, cronjobs]
  matchConditions:
    - name: not-the-operator
      expression: request.userInfo.username != "system:serviceaccount:quorum-system:quorum-operator"
  variables:
    - name: operator
      expression: request.userInfo.username == "system:serviceaccount:quorum-system:quorum-operator"
    - name: system
      expression: >-
        request.userInfo.username.matches("^system:serviceaccount:kube-system:(generic-garbage-collector|(cronjob|daemon-set|deployment|ephemeral-volume|job|namespace|replicaset|replication|statefulset)-controller)$") ||
        request.userInfo.username in ["system:kube-controller-manager", "system:kube-scheduler", "system:apiserver"]
    - name: said
      expression: "namespaceObject != null && has(namespaceObject.metadata.annotations) ? namespaceObject.metadata.annotations : {}"
    - name: declared
      expression: >-
        "quorum-operator.io/break-glass-until" in variables.said && "quorum-operator.io/break-glass-reason" in variables.said &&
        "quorum-operator.io/break-glass-by" in variables.said
    - name: inGroup
      expression: has(request.userInfo.groups) && "quorum-operator:break-glass" in request.userInfo.groups
    - name: breakGlass
      expression: variables.inGroup && variables.declared
    - name: used
      expression: >-
        variables.breakGlass ? request.userInfo.username + " used break-glass for " + request.operation + " of " + request.resource.resource +
        (has(request.subResource) && request.subResource != "" ? "/" + request.subResource : "") + " " + request.namespace + "/" +
        (has(request.name) ? request.name : "") + ", declared by " +
        variables.said["quorum-operator.io/break-glass-by"] + " until " + variables.said["quorum-operator.io/break-glass-until"] + ": " +
        variables.said["quorum-operator.io/break-glass-reason"] : ""
    - name: excepted
      expression: >-
        request.userInfo.username in [] ||
        (has(request.userInfo.groups) && request.userInfo.groups.exists(g, g in []))
    - name: ours
      expression: variables.operator || variables.system || variables.breakGlass || variables.excepted
    - name: versions
      expression: 'request.operation == "UPDATE" ? [object, oldObject] : [object]'
    - name: templates
      expression: >-
        variables.versions.map(o, o.kind == "CronJob" ? o.spec.jobTemplate.spec.template : o.spec.?template.orValue(o))
    - name: volumes
      expression: variables.templates.map(t, t.spec.?volumes.orValue([]))
    # Key ca.crt is public.
    - name: mountedSecrets
      expression: >-
        variables.volumes.map(volumes, volumes.map(v, ([?v.?secret] + v.?projected.?sources.orValue([]).map(s, has(s.secret), s.secret)).map(s,
        size(s.?items.orValue([])) == 0 || s.items.exists(item, item.key != "ca.crt"), s.?secretName.or(s.?name).orValue("")).join(",")).join(","))
    - name: variableSecrets
      expression: >-
        variables.templates.map(t, (t.spec.?containers.orValue([]) + t.spec.?initContainers.orValue([]) + t.spec.?ephemeralContainers.orValue([])).map(c,
        (c.?env.orValue([]).map(e, e.?valueFrom.?secretKeyRef.?key.orValue("ca.crt") != "ca.crt", e.valueFrom.secretKeyRef.?name.orValue("")) +
        c.?envFrom.orValue([]).map(e, e.?secretRef.?name.orValue(""))).join(",")).join(","))
    - name: driverSecrets
      expression: >-
        variables.volumes.map(volumes, volumes.map(v,
        [?v.?csi.?nodePublishSecretRef.?name,
        ?v.?azureFile.?secretName,
        ?v.?cephfs.?secretRef.?name,
        ?v.?cinder.?secretRef.?name,
        ?v.?flexVolume.?secretRef.?name,
        ?v.?iscsi.?secretRef.?name,
        ?v.?rbd.?secretRef.?name,
        ?v.?scaleIO.?secretRef.?name,
        ?v.?storageos.?secretRef.?name].join(",")).join(","))
    - name: uses
      expression: >-
        (request.operation == "UPDATE" ? [0, 1] : [0]).map(i,
        [variables.mountedSecrets[i], variables.variableSecrets[i], variables.driverSecrets[i]].join(",").split(",").map(name, name != "", "Secret " + name) +
        (variables.volumes[i].map(v, has(v.persistentVolumeClaim), v.persistentVolumeClaim.claimName) +
        ([variables.versions[i]] + variables.versions[i].spec.?volumeClaimTemplates.orValue([]) + variables.volumes[i].map(v, has(v.ephemeral), v.ephemeral.volumeClaimTemplate))
        .map(claim, claim.?spec.?dataSourceRef.or(claim.?spec.?dataSource).orValue({}))
        .map(source, source.?kind.orValue("") == "PersistentVolumeClaim", source.?name.orValue(""))).map(name, "PersistentVolumeClaim " + string(name)))
    # A StatefulSet adopts existing claims named <template>-<StatefulSet>-<ordinal>. Its templates cannot change.
    - name: claimPrefixes
      expression: >-
        object.spec.?volumeClaimTemplates.orValue([]).map(t, request.operation == "CREATE",
        "PersistentVolumeClaim " + string(t.?metadata.?name.orValue("")) + "-" + string(object.metadata.name) + "-")
    - name: references
      expression: >-
        [?params.?spec.?destination.?s3.?credentialsSecretRef.?name].map(name, ["Secret " + string(name), "^$"]) +
        [?params.?spec.?destination.?volume.?claimName].map(name, ["PersistentVolumeClaim " + string(name), "^$"]) +
        [?params.?spec.?logs.?claimName].map(name, ["PersistentVolumeClaim " + string(name), "^$"]) +
        params.?spec.?pod.?imagePullSecrets.orValue([]).map(e, e.?name.hasValue(), e.name).map(name, ["Secret " + string(name), "^$"])
    - name: adopted
      expression: >-
        variables.claimPrefixes.map(prefix, prefix + "1") +
        variables.references.map(r, variables.claimPrefixes.exists(prefix, r[0].startsWith(prefix) && r[0].substring(size(prefix)).matches("^[0-9]+$")), r[0])
    # A workload keeps what it already uses, so that it can still be scaled and updated. The checklist reports its pods.
    - name: refused
      expression: >-
        (variables.uses[0] + variables.adopted).filter(used, variables.references.exists(r, used.startsWith(r[0]) && used.substring(size(r[0])).matches(r[1])) &&
        !(request.operation == "UPDATE" && used in variables.uses[1]))
  validations:
    - expression: variables.ours || size(variables.refused) == 0
      reason: Forbidden
      messageExpression: >-
        variables.refused[0] + " belongs to QuorumBackup " + params.metadata.name + ", so applications cannot use or clone it. Give the application its own Secret or claim. In an emergency, a member of group quorum-operator:break-glass can get access by annotating the namespace with quorum-operator.io/break-glass-reason, -until and -by (see docs/security-model.md)."
---
# Source: quorum-operator/templates/policy-references.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-node-references
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  # With Fail, a CRD that is missing or not loaded yet would block every pod, including those of running workloads.
  failurePolicy: Ignore
  paramKind:
    apiVersion: quorum-operator.io/v1alpha1
    kind: QuorumNode
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: quorum-operator.io/organization, operator: Exists}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [pods, pods/ephemeralcontainers, replicationcontrollers, persistentvolumeclaims]
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [deployments, statefulsets, daemonsets, replicasets]
      - apiGroups: [batch]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [jobs, cronjobs]
  matchConditions:
    - name: not-the-operator
      expression: request.userInfo.username != "system:serviceaccount:quorum-system:quorum-operator"
  variables:
    - name: operator
      expression: request.userInfo.username == "system:serviceaccount:quorum-system:quorum-operator"
    - name: system
      expression: >-
        request.userInfo.username.matches("^system:serviceaccount:kube-system:(generic-garbage-collector|(cronjob|daemon-set|deployment|ephemeral-volume|job|namespace|replicaset|replication|statefulset)-controller)$") ||
        request.userInfo.username in ["system:kube-controller-manager", "system:kube-scheduler", "system:apiserver"]
    - name: said
      expression: "namespaceObject != null && has(namespaceObject.metadata.annotations) ? namespaceObject.metadata.annotations : {}"
    - name: declared
      expression: >-
        "quorum-operator.io/break-glass-until" in variables.said && "quorum-operator.io/break-glass-reason" in variables.said &&
        "quorum-operator.io/break-glass-by" in variables.said
    - name: inGroup
      expression: has(request.userInfo.groups) && "quorum-operator:break-glass" in request.userInfo.groups
    - name: breakGlass
      expression: variables.inGroup && variables.declared
    - name: used
      expression: >-
        variables.breakGlass ? request.userInfo.username + " used break-glass for " + request.operation + " of " + request.resource.resource +
        (has(request.subResource) && request.subResource != "" ? "/" + request.subResource : "") + " " + request.namespace + "/" +
        (has(request.name) ? request.name : "") + ", declared by " +
        variables.said["quorum-operator.io/break-glass-by"] + " until " + variables.said["quorum-operator.io/break-glass-until"] + ": " +
        variables.said["quorum-operator.io/break-glass-reason"] : ""
    - name: excepted
      expression: >-
        request.userInfo.username in [] ||
        (has(request.userInfo.groups) && request.userInfo.groups.exists(g, g in []))
    - name: ours
      expression: variables.operator || variables.system || variables.breakGlass || variables.excepted
    - name: versions
      expression: 'request.operation == "UPDATE" ? [object, oldObject] : [object]'
    - name: templates
      expression: >-
        variables.versions.map(o, o.kind == "CronJob" ? o.spec.jobTemplate.spec.template : o.spec.?template.orValue(o))
    - name: volumes
      expression: variables.templates.map(t, t.spec.?volumes.orValue([]))
    # Key ca.crt is public.
    - name: mountedSecrets
      expression: >-
        variables.volumes.map(volumes, volumes.map(v, ([?v.?secret] + v.?projected.?sources.orValue([]).map(s, has(s.secret), s.secret)).map(s,
        size(s.?items.orValue([])) == 0 || s.items.exists(item, item.key != "ca.crt"), s.?secretName.or(s.?name).orValue("")).join(",")).join(","))
    - name: variableSecrets
      expression: >-
        variables.templates.map(t, (t.spec.?containers.orValue([]) + t.spec.?initContainers.orValue([]) + t.spec.?ephemeralContainers.orValue([])).map(c,
        (c.?env.orValue([]).map(e, e.?valueFrom.?secretKeyRef.?key.orValue("ca.crt") != "ca.crt", e.valueFrom.secretKeyRef.?name.orValue("")) +
        c.?envFrom.orValue([]).map(e, e.?secretRef.?name.orValue(""))).join(",")).join(","))
    - name: driverSecrets
      expression: >-
        variables.volumes.map(volumes, volumes.map(v,
        [?v.?csi.?nodePublishSecretRef.?name,
        ?v.?azureFile.?secretName,
        ?v.?cephfs.?secretRef.?name,
        ?v.?cinder.?secretRef.?name,
        ?v.?flexVolume.?secretRef.?name,
        ?v.?iscsi.?secretRef.?name,
        ?v.?rbd.?secretRef.?name,
        ?v.?scaleIO.?secretRef.?name,
        ?v.?storageos.?secretRef.?name].join(",")).join(","))
    - name: uses
      expression: >-
        (request.operation == "UPDATE" ? [0, 1] : [0]).map(i,
        [variables.mountedSecrets[i], variables.variableSecrets[i], variables.driverSecrets[i]].join(",").split(",").map(name, name != "", "Secret " + name) +
        (variables.volumes[i].map(v, has(v.persistentVolumeClaim), v.persistentVolumeClaim.claimName) +
        ([variables.versions[i]] + variables.versions[i].spec.?volumeClaimTemplates.orValue([]) + variables.volumes[i].map(v, has(v.ephemeral), v.ephemeral.volumeClaimTemplate))
        .map(claim, claim.?spec.?dataSourceRef.or(claim.?spec.?dataSource).orValue({}))
        .map(source, source.?kind.orValue("") == "PersistentVolumeClaim", source.?name.orValue(""))).map(name, "PersistentVolumeClaim " + string(name)))
    # A StatefulSet adopts existing claims named <template>-<StatefulSet>-<ordinal>. Its templates cannot change.
    - name: claimPrefixes
      expression: >-
        object.spec.?volumeClaimTemplates.orValue([]).map(t, request.operation == "CREATE",
        "PersistentVolumeClaim " + string(t.?metadata.?name.orValue("")) + "-" + string(object.metadata.name) + "-")
    - name: references
      expression: >-
        [?params.?metadata.?name].map(name, ["Secret " + string(name), "^-nodekey$"]) +
        [?params.?spec.?adopt.?claimName].map(name, ["PersistentVolumeClaim " + string(name), "^$"]) +
        [?params.?spec.?rpc.?exposure.?tlsSecretRef.?name].map(name, ["Secret " + string(name), "^$"]) +
        params.?spec.?pod.?imagePullSecrets.orValue([]).map(e, e.?name.hasValue(), e.name).map(name, ["Secret " + string(name), "^$"])
    - name: adopted
      expression: >-
        variables.claimPrefixes.map(prefix, prefix + "1") +
        variables.references.map(r, variables.claimPrefixes.exists(prefix, r[0].startsWith(prefix) && r[0].substring(size(prefix)).matches("^[0-9]+$")), r[0])
    # A workload keeps what it already uses, so that it can still be scaled and updated. The checklist reports its pods.
    - name: refused
      expression: >-
        (variables.uses[0] + variables.adopted).filter(used, variables.references.exists(r, used.startsWith(r[0]) && used.substring(size(r[0])).matches(r[1])) &&
        !(request.operation == "UPDATE" && used in variables.uses[1]))
  validations:
    - expression: variables.ours || size(variables.refused) == 0
      reason: Forbidden
      messageExpression: >-
        variables.refused[0] + " belongs to QuorumNode " + params.metadata.name + ", so applications cannot use or clone it. Give the application its own Secret or claim. In an emergency, a member of group quorum-operator:break-glass can get access by annotating the namespace with quorum-operator.io/break-glass-reason, -until and -by (see docs/security-model.md)."
---
# Source: quorum-operator/templates/policy-references.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-signer-references
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  # With Fail, a CRD that is missing or not loaded yet would block every pod, including those of running workloads.
  failurePolicy: Ignore
  paramKind:
    apiVersion: quorum-operator.io/v1alpha1
    kind: HsmSigner
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: quorum-operator.io/organization, operator: Exists}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [pods, pods/ephemeralcontainers, replicationcontrollers, persistentvolumeclaims]
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [deployments, statefulsets, daemonsets, replicasets]
      - apiGroups: [batch]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [jobs, cronjobs]
  matchConditions:
    - name: not-the-operator
      expression: request.userInfo.username != "system:serviceaccount:quorum-system:quorum-operator"
  variables:
    - name: operator
      expression: request.userInfo.username == "system:serviceaccount:quorum-system:quorum-operator"
    - name: system
      expression: >-
        request.userInfo.username.matches("^system:serviceaccount:kube-system:(generic-garbage-collector|(cronjob|daemon-set|deployment|ephemeral-volume|job|namespace|replicaset|replication|statefulset)-controller)$") ||
        request.userInfo.username in ["system:kube-controller-manager", "system:kube-scheduler", "system:apiserver"]
    - name: said
      expression: "namespaceObject != null && has(namespaceObject.metadata.annotations) ? namespaceObject.metadata.annotations : {}"
    - name: declared
      expression: >-
        "quorum-operator.io/break-glass-until" in variables.said && "quorum-operator.io/break-glass-reason" in variables.said &&
        "quorum-operator.io/break-glass-by" in variables.said
    - name: inGroup
      expression: has(request.userInfo.groups) && "quorum-operator:break-glass" in request.userInfo.groups
    - name: breakGlass
      expression: variables.inGroup && variables.declared
    - name: used
      expression: >-
        variables.breakGlass ? request.userInfo.username + " used break-glass for " + request.operation + " of " + request.resource.resource +
        (has(request.subResource) && request.subResource != "" ? "/" + request.subResource : "") + " " + request.namespace + "/" +
        (has(request.name) ? request.name : "") + ", declared by " +
        variables.said["quorum-operator.io/break-glass-by"] + " until " + variables.said["quorum-operator.io/break-glass-until"] + ": " +
        variables.said["quorum-operator.io/break-glass-reason"] : ""
    - name: excepted
      expression: >-
        request.userInfo.username in [] ||
        (has(request.userInfo.groups) && request.userInfo.groups.exists(g, g in []))
    - name: ours
      expression: variables.operator || variables.system || variables.breakGlass || variables.excepted
    - name: versions
      expression: 'request.operation == "UPDATE" ? [object, oldObject] : [object]'
    - name: templates
      expression: >-
        variables.versions.map(o, o.kind == "CronJob" ? o.spec.jobTemplate.spec.template : o.spec.?template.orValue(o))
    - name: volumes
      expression: variables.templates.map(t, t.spec.?volumes.orValue([]))
    # Key ca.crt is public.
    - name: mountedSecrets
      expression: >-
        variables.volumes.map(volumes, volumes.map(v, ([?v.?secret] + v.?projected.?sources.orValue([]).map(s, has(s.secret), s.secret)).map(s,
        size(s.?items.orValue([])) == 0 || s.items.exists(item, item.key != "ca.crt"), s.?secretName.or(s.?name).orValue("")).join(",")).join(","))
    - name: variableSecrets
      expression: >-
        variables.templates.map(t, (t.spec.?containers.orValue([]) + t.spec.?initContainers.orValue([]) + t.spec.?ephemeralContainers.orValue([])).map(c,
        (c.?env.orValue([]).map(e, e.?valueFrom.?secretKeyRef.?key.orValue("ca.crt") != "ca.crt", e.valueFrom.secretKeyRef.?name.orValue("")) +
        c.?envFrom.orValue([]).map(e, e.?secretRef.?name.orValue(""))).join(",")).join(","))
    - name: driverSecrets
      expression: >-
        variables.volumes.map(volumes, volumes.map(v,
        [?v.?csi.?nodePublishSecretRef.?name,
        ?v.?azureFile.?secretName,
        ?v.?cephfs.?secretRef.?name,
        ?v.?cinder.?secretRef.?name,
        ?v.?flexVolume.?secretRef.?name,
        ?v.?iscsi.?secretRef.?name,
        ?v.?rbd.?secretRef.?name,
        ?v.?scaleIO.?secretRef.?name,
        ?v.?storageos.?secretRef.?name].join(",")).join(","))
    - name: uses
      expression: >-
        (request.operation == "UPDATE" ? [0, 1] : [0]).map(i,
        [variables.mountedSecrets[i], variables.variableSecrets[i], variables.driverSecrets[i]].join(",").split(",").map(name, name != "", "Secret " + name) +
        (variables.volumes[i].map(v, has(v.persistentVolumeClaim), v.persistentVolumeClaim.claimName) +
        ([variables.versions[i]] + variables.versions[i].spec.?volumeClaimTemplates.orValue([]) + variables.volumes[i].map(v, has(v.ephemeral), v.ephemeral.volumeClaimTemplate))
        .map(claim, claim.?spec.?dataSourceRef.or(claim.?spec.?dataSource).orValue({}))
        .map(source, source.?kind.orValue("") == "PersistentVolumeClaim", source.?name.orValue(""))).map(name, "PersistentVolumeClaim " + string(name)))
    # A StatefulSet adopts existing claims named <template>-<StatefulSet>-<ordinal>. Its templates cannot change.
    - name: claimPrefixes
      expression: >-
        object.spec.?volumeClaimTemplates.orValue([]).map(t, request.operation == "CREATE",
        "PersistentVolumeClaim " + string(t.?metadata.?name.orValue("")) + "-" + string(object.metadata.name) + "-")
    - name: labels
      expression: variables.templates[0].?metadata.?labels.orValue({})
    - name: isDatabase
      expression: >-
        [?params.spec.database.?clusterRef].exists(cluster, variables.labels[?"cnpg.io/cluster"].orValue("") == cluster.name) ||
        [?params.spec.database.?postgres].exists(server, server.host.matches("[.]" + request.namespace + "[.]svc([.]|$)") &&
        size(server.?podLabels.orValue({})) > 0 && server.podLabels.all(key, key in variables.labels && variables.labels[key] == server.podLabels[key]))
    - name: references
      expression: >-
        [?params.?metadata.?name].map(name, ["Secret " + string(name), "^-(pin|token)$"]) +
        [?params.?spec.?token.?pinSecretRef.?name].map(name, ["Secret " + string(name), "^$"]) +
        [?params.?spec.?module.?config.?secretRef.?name].map(name, ["Secret " + string(name), "^$"]) +
        [?params.?spec.?database.?restore.?identitySecretRef.?name].map(name, ["Secret " + string(name), "^$"]) +
        [?params.?spec.?rpc.?exposure.?tlsSecretRef.?name].map(name, ["Secret " + string(name), "^$"]) +
        [?params.?spec.?database.?postgres.?passwordSecretRef.?name].map(name, !variables.isDatabase, ["Secret " + string(name), "^$"]) +
        [?params.?spec.?database.?postgres.?certificate.?secretRef.?name].map(name, ["Secret " + string(name), "^$"]) +
        params.?spec.?pod.?imagePullSecrets.orValue([]).map(e, e.?name.hasValue(), e.name).map(name, ["Secret " + string(name), "^$"])
    - name: adopted
      expression: >-
        variables.claimPrefixes.map(prefix, prefix + "1") +
        variables.references.map(r, variables.claimPrefixes.exists(prefix, r[0].startsWith(prefix) && r[0].substring(size(prefix)).matches("^[0-9]+$")), r[0])
    # A workload keeps what it already uses, so that it can still be scaled and updated. The checklist reports its pods.
    - name: refused
      expression: >-
        (variables.uses[0] + variables.adopted).filter(used, variables.references.exists(r, used.startsWith(r[0]) && used.substring(size(r[0])).matches(r[1])) &&
        !(request.operation == "UPDATE" && used in variables.uses[1]))
  validations:
    - expression: variables.ours || size(variables.refused) == 0
      reason: Forbidden
      messageExpression: >-
        variables.refused[0] + " belongs to HsmSigner " + params.metadata.name + ", so applications cannot use or clone it. Give the application its own Secret or claim. The database's own pods may read its password if they have the labels in spec.database.postgres.podLabels. In an emergency, a member of group quorum-operator:break-glass can get access by annotating the namespace with quorum-operator.io/break-glass-reason, -until and -by (see docs/security-model.md)."
---
# Source: quorum-operator/templates/policy-references.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-tessera-references
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  # With Fail, a CRD that is missing or not loaded yet would block every pod, including those of running workloads.
  failurePolicy: Ignore
  paramKind:
    apiVersion: quorum-operator.io/v1alpha1
    kind: TesseraNode
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: quorum-operator.io/organization, operator: Exists}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [pods, pods/ephemeralcontainers, replicationcontrollers, persistentvolumeclaims]
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [deployments, statefulsets, daemonsets, replicasets]
      - apiGroups: [batch]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [jobs, cronjobs]
  matchConditions:
    - name: not-the-operator
      expression: request.userInfo.username != "system:serviceaccount:quorum-system:quorum-operator"
  variables:
    - name: operator
      expression: request.userInfo.username == "system:serviceaccount:quorum-system:quorum-operator"
    - name: system
      expression: >-
        request.userInfo.username.matches("^system:serviceaccount:kube-system:(generic-garbage-collector|(cronjob|daemon-set|deployment|ephemeral-volume|job|namespace|replicaset|replication|statefulset)-controller)$") ||
        request.userInfo.username in ["system:kube-controller-manager", "system:kube-scheduler", "system:apiserver"]
    - name: said
      expression: "namespaceObject != null && has(namespaceObject.metadata.annotations) ? namespaceObject.metadata.annotations : {}"
    - name: declared
      expression: >-
        "quorum-operator.io/break-glass-until" in variables.said && "quorum-operator.io/break-glass-reason" in variables.said &&
        "quorum-operator.io/break-glass-by" in variables.said
    - name: inGroup
      expression: has(request.userInfo.groups) && "quorum-operator:break-glass" in request.userInfo.groups
    - name: breakGlass
      expression: variables.inGroup && variables.declared
    - name: used
      expression: >-
        variables.breakGlass ? request.userInfo.username + " used break-glass for " + request.operation + " of " + request.resource.resource +
        (has(request.subResource) && request.subResource != "" ? "/" + request.subResource : "") + " " + request.namespace + "/" +
        (has(request.name) ? request.name : "") + ", declared by " +
        variables.said["quorum-operator.io/break-glass-by"] + " until " + variables.said["quorum-operator.io/break-glass-until"] + ": " +
        variables.said["quorum-operator.io/break-glass-reason"] : ""
    - name: excepted
      expression: >-
        request.userInfo.username in [] ||
        (has(request.userInfo.groups) && request.userInfo.groups.exists(g, g in []))
    - name: ours
      expression: variables.operator || variables.system || variables.breakGlass || variables.excepted
    - name: versions
      expression: 'request.operation == "UPDATE" ? [object, oldObject] : [object]'
    - name: templates
      expression: >-
        variables.versions.map(o, o.kind == "CronJob" ? o.spec.jobTemplate.spec.template : o.spec.?template.orValue(o))
    - name: volumes
      expression: variables.templates.map(t, t.spec.?volumes.orValue([]))
    # Key ca.crt is public.
    - name: mountedSecrets
      expression: >-
        variables.volumes.map(volumes, volumes.map(v, ([?v.?secret] + v.?projected.?sources.orValue([]).map(s, has(s.secret), s.secret)).map(s,
        size(s.?items.orValue([])) == 0 || s.items.exists(item, item.key != "ca.crt"), s.?secretName.or(s.?name).orValue("")).join(",")).join(","))
    - name: variableSecrets
      expression: >-
        variables.templates.map(t, (t.spec.?containers.orValue([]) + t.spec.?initContainers.orValue([]) + t.spec.?ephemeralContainers.orValue([])).map(c,
        (c.?env.orValue([]).map(e, e.?valueFrom.?secretKeyRef.?key.orValue("ca.crt") != "ca.crt", e.valueFrom.secretKeyRef.?name.orValue("")) +
        c.?envFrom.orValue([]).map(e, e.?secretRef.?name.orValue(""))).join(",")).join(","))
    - name: driverSecrets
      expression: >-
        variables.volumes.map(volumes, volumes.map(v,
        [?v.?csi.?nodePublishSecretRef.?name,
        ?v.?azureFile.?secretName,
        ?v.?cephfs.?secretRef.?name,
        ?v.?cinder.?secretRef.?name,
        ?v.?flexVolume.?secretRef.?name,
        ?v.?iscsi.?secretRef.?name,
        ?v.?rbd.?secretRef.?name,
        ?v.?scaleIO.?secretRef.?name,
        ?v.?storageos.?secretRef.?name].join(",")).join(","))
    - name: uses
      expression: >-
        (request.operation == "UPDATE" ? [0, 1] : [0]).map(i,
        [variables.mountedSecrets[i], variables.variableSecrets[i], variables.driverSecrets[i]].join(",").split(",").map(name, name != "", "Secret " + name) +
        (variables.volumes[i].map(v, has(v.persistentVolumeClaim), v.persistentVolumeClaim.claimName) +
        ([variables.versions[i]] + variables.versions[i].spec.?volumeClaimTemplates.orValue([]) + variables.volumes[i].map(v, has(v.ephemeral), v.ephemeral.volumeClaimTemplate))
        .map(claim, claim.?spec.?dataSourceRef.or(claim.?spec.?dataSource).orValue({}))
        .map(source, source.?kind.orValue("") == "PersistentVolumeClaim", source.?name.orValue(""))).map(name, "PersistentVolumeClaim " + string(name)))
    # A StatefulSet adopts existing claims named <template>-<StatefulSet>-<ordinal>. Its templates cannot change.
    - name: claimPrefixes
      expression: >-
        object.spec.?volumeClaimTemplates.orValue([]).map(t, request.operation == "CREATE",
        "PersistentVolumeClaim " + string(t.?metadata.?name.orValue("")) + "-" + string(object.metadata.name) + "-")
    - name: labels
      expression: variables.templates[0].?metadata.?labels.orValue({})
    - name: isDatabase
      expression: >-
        [?params.spec.database.?clusterRef].exists(cluster, variables.labels[?"cnpg.io/cluster"].orValue("") == cluster.name) ||
        [?params.spec.database.?postgres].exists(server, server.host.matches("[.]" + request.namespace + "[.]svc([.]|$)") &&
        size(server.?podLabels.orValue({})) > 0 && server.podLabels.all(key, key in variables.labels && variables.labels[key] == server.podLabels[key]))
    - name: references
      expression: >-
        params.?spec.?keys.orValue([]).map(e, e.?secretRef.?name.hasValue(), e.secretRef.name).map(name, ["Secret " + string(name), "^(-g[0-9]+)?$"]) +
        params.?spec.?keys.orValue([]).map(e, e.?hsmSealed.?secretRef.?name.hasValue(), e.hsmSealed.secretRef.name).map(name, ["Secret " + string(name), "^(-g[0-9]+)?$"]) +
        params.?status.?keys.orValue([]).map(e, e.?secretName.hasValue(), e.secretName).map(name, ["Secret " + string(name), "^$"]) +
        params.?spec.?keys.orValue([]).map(e, e.?vault.?hashicorp.?credentialsSecretRef.?name.hasValue(), e.vault.hashicorp.credentialsSecretRef.name).map(name, ["Secret " + string(name), "^$"]) +
        params.?spec.?keys.orValue([]).map(e, e.?vault.?hashicorp.?keyStoreRef.?name.hasValue(), e.vault.hashicorp.keyStoreRef.name).map(name, ["Secret " + string(name), "^$"]) +
        params.?spec.?keys.orValue([]).map(e, e.?vault.?azure.?credentialsSecretRef.?name.hasValue(), e.vault.azure.credentialsSecretRef.name).map(name, ["Secret " + string(name), "^$"]) +
        params.?spec.?keys.orValue([]).map(e, e.?vault.?aws.?credentialsSecretRef.?name.hasValue(), e.vault.aws.credentialsSecretRef.name).map(name, ["Secret " + string(name), "^$"]) +
        [?params.?spec.?database.?restore.?identitySecretRef.?name].map(name, ["Secret " + string(name), "^$"]) +
        [?params.?spec.?database.?postgres.?passwordSecretRef.?name].map(name, !variables.isDatabase, ["Secret " + string(name), "^$"]) +
        [?params.?spec.?database.?postgres.?certificate.?secretRef.?name].map(name, ["Secret " + string(name), "^$"]) +
        [?params.?spec.?database.?clusterRef.?certificate.?secretRef.?name].map(name, ["Secret " + string(name), "^$"]) +
        [?params.?spec.?database.?clusterRef.?name].map(name, !variables.isDatabase, ["Secret " + string(name), "^-(app|ca|server|superuser|replication)$"]) +
        [?params.?spec.?database.?clusterRef.?name].map(name, !variables.isDatabase, ["PersistentVolumeClaim " + string(name), "^-[0-9]+(-wal)?$"]) +
        params.?spec.?pod.?imagePullSecrets.orValue([]).map(e, e.?name.hasValue(), e.name).map(name, ["Secret " + string(name), "^$"])
    - name: adopted
      expression: >-
        variables.claimPrefixes.map(prefix, prefix + "1") +
        variables.references.map(r, variables.claimPrefixes.exists(prefix, r[0].startsWith(prefix) && r[0].substring(size(prefix)).matches("^[0-9]+$")), r[0])
    # A workload keeps what it already uses, so that it can still be scaled and updated. The checklist reports its pods.
    - name: refused
      expression: >-
        (variables.uses[0] + variables.adopted).filter(used, variables.references.exists(r, used.startsWith(r[0]) && used.substring(size(r[0])).matches(r[1])) &&
        !(request.operation == "UPDATE" && used in variables.uses[1]))
  validations:
    - expression: variables.ours || size(variables.refused) == 0
      reason: Forbidden
      messageExpression: >-
        variables.refused[0] + " belongs to TesseraNode " + params.metadata.name + ", so applications cannot use or clone it. Give the application its own Secret or claim. The database's own pods may read its password if they have the labels in spec.database.postgres.podLabels. In an emergency, a member of group quorum-operator:break-glass can get access by annotating the namespace with quorum-operator.io/break-glass-reason, -until and -by (see docs/security-model.md)."
---
# Source: quorum-operator/templates/policy-remote-management.yaml
# Denies remote management of ledger pods, because exec or a debug container could read keys. CONNECT is refused before
# the kubelet is dialled. Break-glass use is written to the audit log.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-remote-management
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: quorum-operator.io/organization, operator: Exists}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CONNECT]
        resources: [pods/exec, pods/attach, pods/portforward, pods/proxy, services/proxy]
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [pods/ephemeralcontainers]
  variables:
    - name: operator
      expression: request.userInfo.username == "system:serviceaccount:quorum-system:quorum-operator"
    - name: system
      expression: >-
        request.userInfo.username.matches("^system:serviceaccount:kube-system:(generic-garbage-collector|(cronjob|daemon-set|deployment|ephemeral-volume|job|namespace|replicaset|replication|statefulset)-controller)$") ||
        request.userInfo.username in ["system:kube-controller-manager", "system:kube-scheduler", "system:apiserver"]
    - name: said
      expression: "namespaceObject != null && has(namespaceObject.metadata.annotations) ? namespaceObject.metadata.annotations : {}"
    - name: declared
      expression: >-
        "quorum-operator.io/break-glass-until" in variables.said && "quorum-operator.io/break-glass-reason" in variables.said &&
        "quorum-operator.io/break-glass-by" in variables.said
    - name: inGroup
      expression: has(request.userInfo.groups) && "quorum-operator:break-glass" in request.userInfo.groups
    - name: breakGlass
      expression: variables.inGroup && variables.declared
    - name: used
      expression: >-
        variables.breakGlass ? request.userInfo.username + " used break-glass for " + request.operation + " of " + request.resource.resource +
        (has(request.subResource) && request.subResource != "" ? "/" + request.subResource : "") + " " + request.namespace + "/" +
        (has(request.name) ? request.name : "") + ", declared by " +
        variables.said["quorum-operator.io/break-glass-by"] + " until " + variables.said["quorum-operator.io/break-glass-until"] + ": " +
        variables.said["quorum-operator.io/break-glass-reason"] : ""
  validations:
    - expression: variables.breakGlass
      reason: Forbidden
      messageExpression: >-
        request.resource.resource + "/" + request.subResource + " is refused in the namespace of an organization (" + request.namespace +
        "): no remote management of ledger pods. Use logs, metrics and status to inspect a pod. In an emergency, a member of group quorum-operator:break-glass can get access by annotating the namespace with quorum-operator.io/break-glass-reason, -until and -by (see docs/security-model.md)."
  auditAnnotations:
    - key: break-glass
      valueExpression: variables.used
---
# Source: quorum-operator/templates/policy-remote-management.yaml
# Protects the namespace labels that the other policies select on, including against changes through subresources. Only
# members of the break-glass group may declare an emergency, in their own name. The operator removes the annotations
# when the emergency expires.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-organization-label
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [namespaces, namespaces/status, namespaces/finalize]
  matchConditions:
    - name: of-an-organization
      expression: has(oldObject.metadata.labels) && "quorum-operator.io/organization" in oldObject.metadata.labels
  variables:
    - name: operator
      expression: request.userInfo.username == "system:serviceaccount:quorum-system:quorum-operator"
    - name: inGroup
      expression: has(request.userInfo.groups) && "quorum-operator:break-glass" in request.userInfo.groups
    - name: labels
      expression: "has(object.metadata.labels) ? object.metadata.labels : {}"
    - name: said
      expression: "has(object.metadata.annotations) ? object.metadata.annotations : {}"
    - name: saidBefore
      expression: "has(oldObject.metadata.annotations) ? oldObject.metadata.annotations : {}"
    # Removing a label opens more than exec does, so it also requires an emergency that was declared beforehand.
    - name: breakGlass
      expression: >-
        variables.inGroup && ["until", "reason", "by"].all(word, "quorum-operator.io/break-glass-" + word in variables.saidBefore)
    - name: saysMore
      expression: >-
        variables.said.exists(key, key.startsWith("quorum-operator.io/break-glass-") &&
        !(key in variables.saidBefore && variables.saidBefore[key] == variables.said[key]))
    - name: saysLess
      expression: >-
        variables.saidBefore.exists(key, key.startsWith("quorum-operator.io/break-glass-") && !(key in variables.said))
  validations:
    - expression: >-
        variables.breakGlass || ("quorum-operator.io/organization" in variables.labels &&
        variables.labels["quorum-operator.io/organization"] == oldObject.metadata.labels["quorum-operator.io/organization"])
      reason: Forbidden
      messageExpression: >-
        "label quorum-operator.io/organization cannot be changed or removed: the admission policies for namespace " + object.metadata.name +
        " depend on it. To remove the organization, delete the namespace. In an emergency, a member of group quorum-operator:break-glass can get access by annotating the namespace with quorum-operator.io/break-glass-reason, -until and -by (see docs/security-model.md)."
    # A dangling owner reference would make the garbage collector delete the namespace with all its keys.
    - expression: >-
        variables.breakGlass || variables.operator ||
        object.metadata.?ownerReferences.orValue([]).all(owner, oldObject.metadata.?ownerReferences.orValue([]).exists(before, before.uid == owner.uid))
      reason: Forbidden
      messageExpression: >-
        "namespace " + object.metadata.name + " cannot have an owner reference: deleting the owner would delete the namespace with the organization's keys and chain data"
    # An administrator may add the first labels to adopt a namespace. Once they are set, only the operator may change
    # them.
    - expression: >-
        variables.breakGlass || variables.operator || oldObject.metadata.labels.all(key,
        !(key in ["quorum-operator.io/consortium", "quorum-operator.io/environment"] || key.startsWith("pod-security.kubernetes.io/")) ||
        (key in variables.labels && variables.labels[key] == oldObject.metadata.labels[key]))
      reason: Forbidden
      messageExpression: >-
        "the labels that the operator manages on namespace " + object.metadata.name + " (quorum-operator.io/*, pod-security.kubernetes.io/*) cannot be changed or removed. In an emergency, a member of group quorum-operator:break-glass can get access by annotating the namespace with quorum-operator.io/break-glass-reason, -until and -by (see docs/security-model.md)."
    - expression: variables.inGroup || !variables.saysMore
      reason: Forbidden
      message: "only members of group quorum-operator:break-glass can declare an emergency (annotations quorum-operator.io/break-glass-*)"
    - expression: variables.inGroup || variables.operator || !variables.saysLess
      reason: Forbidden
      message: "only members of group quorum-operator:break-glass can end an emergency before it expires"
    - expression: >-
        !variables.saysMore || ("quorum-operator.io/break-glass-until" in variables.said &&
        variables.said["quorum-operator.io/break-glass-until"].matches("^20[0-9]{2}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]Z$"))
      reason: Invalid
      message: quorum-operator.io/break-glass-until must be a UTC time at most eight hours ahead, for example 2026-01-31T12:00:00Z
    - expression: >-
        !variables.saysMore || ("quorum-operator.io/break-glass-reason" in variables.said &&
        variables.said["quorum-operator.io/break-glass-reason"].matches("\\S.{8,}\\S"))
      reason: Invalid
      message: quorum-operator.io/break-glass-reason must have at least ten characters, for example the number and title of the incident
    - expression: >-
        !variables.saysMore || ("quorum-operator.io/break-glass-by" in variables.said &&
        variables.said["quorum-operator.io/break-glass-by"] == request.userInfo.username)
      reason: Invalid
      messageExpression: >-
        "quorum-operator.io/break-glass-by must be your own user name, " + request.userInfo.username
  auditAnnotations:
    - key: break-glass
      valueExpression: >-
        variables.saysMore ? request.userInfo.username + " declared an emergency in " + object.metadata.name + " until " +
        (has(object.metadata.annotations) && "quorum-operator.io/break-glass-until" in variables.said ? variables.said["quorum-operator.io/break-glass-until"] : "") :
        variables.breakGlass && variables.labels != oldObject.metadata.labels ? request.userInfo.username + " used break-glass for the labels of " + object.metadata.name : ""
---
# Source: quorum-operator/templates/policy-remote-management.yaml
# nodes/proxy exposes the kubelet's API, including exec, and so bypasses the policies above. It has no namespace on
# which to declare an emergency, so it is denied even to the break-glass group, which can use exec. The configured
# exceptions and metrics paths are allowed.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-nodes-proxy
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CONNECT]
        resources: [nodes/proxy]
  # The API server forwards exactly this decoded path. Compared as a whole, it leaves no room for "..", prefixes or encodings.
  matchConditions:
    - name: not-metrics
      expression: >-
        !(object.?path.orValue("") in ["/metrics", "/metrics/cadvisor", "/metrics/probes", "/metrics/resource", "/metrics/slis", "/stats/summary"])
  variables:
    - name: excepted
      expression: >-
        request.userInfo.username in [] ||
        (has(request.userInfo.groups) && request.userInfo.groups.exists(g, g in []))
  validations:
    - expression: variables.excepted
      reason: Forbidden
      message: >-
        nodes/proxy is refused: the kubelet's API allows exec into ledger pods. Only the paths metrics, metrics/cadvisor, metrics/probes, metrics/resource,
        metrics/slis and stats/summary are always open. To open configz, healthz, pods or spec, add the path to the Helm value admissionPolicies.nodesProxy.allowedPaths.
        Callers in admissionPolicies.nodesProxy.allowedUsers get every path, including exec.
  auditAnnotations:
    - key: nodes-proxy
      valueExpression: >-
        variables.excepted ? request.userInfo.username + " used nodes/proxy on " + request.name + " by an exception of the chart" : ""
---
# Source: quorum-operator/templates/policy-typos.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-typos
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [quorum-operator.io]
        apiVersions: [v1alpha1]
        operations: [CREATE, UPDATE]
        resources: [quorumnodes, tesseranodes, hsmsigners, quorumbackups]
  matchConditions:
    - name: spec-changed
      expression: oldObject == null || object.spec != oldObject.spec
  variables:
    - name: spec
      expression: dyn(object.spec)
    - name: isSigner
      expression: request.kind.kind == "HsmSigner"
    - name: resources
      expression: "variables.isSigner ? variables.spec.?module.?daemon.?resources.orValue({}) : variables.spec.?resources.orValue({})"
    - name: gateway
      expression: variables.spec.?gateway.?resources.orValue({})
    - name: sidecar
      expression: variables.spec.?sidecar.?resources.orValue({})
    # 0 if the operator creates no volume.
    - name: size
      expression: >-
        variables.isSigner ? variables.spec.?database.?provision.?storage.?size.orValue(0) :
        variables.spec.?adopt.?mode.orValue("") == "InPlace" || variables.spec.?database.?postgres.hasValue() ? dyn(0) :
        variables.spec.?storage.?size.orValue(0)
    - name: unknownFlags
      expression: >-
        variables.spec.?extraArgs.orValue([]).filter(argument, !argument.matches("^--((cache|cache[.]database|cache[.]gc|cache[.]snapshot|cache[.]trie|ethash[.]cachesinmem|ethash[.]cachesondisk|ethash[.]dagsinmem|ethash[.]dagsondisk|gpo[.]blocks|gpo[.]maxprice|gpo[.]percentile|light[.]egress|light[.]ingress|light[.]maxpeers|light[.]serve|maxpeers|maxpendpeers|ulc[.]fraction)=[-+]?(0[xX][0-9a-fA-F_]+|(0[bBoO])?[0-9_]+)|(bloomfilter[.]size|txlookuplimit|txpool[.]accountqueue|txpool[.]accountslots|txpool[.]globalqueue|txpool[.]globalslots|txpool[.]pricebump|txpool[.]pricelimit)=(0[xX][0-9a-fA-F_]+|(0[bBoO])?[0-9_]+)|(cache[.]noprefetch|cache[.]preimages|catalyst|ethash[.]cacheslockmmap|ethash[.]dagslockmmap|exitwhensynced|fakepow|goerli|light[.]nopruning|light[.]nosyncserve|lightkdf|mainnet|nocompaction|privatetriecache[.]enable|rinkeby|ropsten|snapshot|txpool[.]nolocals|ulc[.]onlyannounce|yolov3)(=([01tTfF]|true|TRUE|True|false|FALSE|False))?|(cache[.]trie[.]rejournal|txpool[.]lifetime|txpool[.]rejournal)=[-+]?(0|([0-9.]+(ns|us|µs|ms|s|m|h))+)|(authorizationlist|cache[.]trie[.]journal|ethash[.]cachedir|ethash[.]dagdir|ethstats|identity|trace|txpool[.]journal|txpool[.]locals|ulc[.]servers)=.*)$")).map(argument, argument.split("=")[0])
  validations:
    - expression: >-
        [quantity(string(dyn(variables.resources.?requests.?cpu.orValue(0))))].all(amount, !amount.isGreaterThan(quantity("0")) ||
        !amount.isLessThan(quantity("0")) && amount.isLessThan(quantity("100")))
      messageExpression: >-
        "resources.requests.cpu is " + string(dyn(variables.resources.?requests.?cpu.orValue(0))) + ", which is probably a typo. Check its unit: no unit is whole CPUs, and m is thousandths of a CPU."
    - expression: >-
        [quantity(string(dyn(variables.resources.?limits.?cpu.orValue(0))))].all(amount, !amount.isGreaterThan(quantity("0")) ||
        !amount.isLessThan(quantity("20m")) && amount.isLessThan(quantity("100")))
      messageExpression: >-
        "resources.limits.cpu is " + string(dyn(variables.resources.?limits.?cpu.orValue(0))) + ", which is probably a typo. Check its unit: no unit is whole CPUs, and m is thousandths of a CPU."
    - expression: >-
        [quantity(string(dyn(variables.resources.?requests.?memory.orValue(0))))].all(amount, !amount.isGreaterThan(quantity("0")) ||
        !amount.isLessThan(quantity("1Mi")) && amount.isLessThan(quantity("256Gi")))
      messageExpression: >-
        "resources.requests.memory is " + string(dyn(variables.resources.?requests.?memory.orValue(0))) + ", which is probably a typo. Check its unit: Mi and Gi are mebibytes and gibibytes, no unit is bytes, and m is thousandths of a byte."
    - expression: >-
        [quantity(string(dyn(variables.resources.?limits.?memory.orValue(0))))].all(amount, !amount.isGreaterThan(quantity("0")) ||
        !amount.isLessThan(quantity(variables.isSigner ? "16Mi" : "128Mi")) && amount.isLessThan(quantity("256Gi")))
      messageExpression: >-
        "resources.limits.memory is " + string(dyn(variables.resources.?limits.?memory.orValue(0))) + ", which is probably a typo. Check its unit: Mi and Gi are mebibytes and gibibytes, no unit is bytes, and m is thousandths of a byte."
    - expression: >-
        [quantity(string(dyn(variables.gateway.?requests.?cpu.orValue(0))))].all(amount, !amount.isGreaterThan(quantity("0")) ||
        !amount.isLessThan(quantity("0")) && amount.isLessThan(quantity("100")))
      messageExpression: >-
        "gateway.resources.requests.cpu is " + string(dyn(variables.gateway.?requests.?cpu.orValue(0))) + ", which is probably a typo. Check its unit: no unit is whole CPUs, and m is thousandths of a CPU."
    - expression: >-
        [quantity(string(dyn(variables.gateway.?limits.?cpu.orValue(0))))].all(amount, !amount.isGreaterThan(quantity("0")) ||
        !amount.isLessThan(quantity("20m")) && amount.isLessThan(quantity("100")))
      messageExpression: >-
        "gateway.resources.limits.cpu is " + string(dyn(variables.gateway.?limits.?cpu.orValue(0))) + ", which is probably a typo. Check its unit: no unit is whole CPUs, and m is thousandths of a CPU."
    - expression: >-
        [quantity(string(dyn(variables.gateway.?requests.?memory.orValue(0))))].all(amount, !amount.isGreaterThan(quantity("0")) ||
        !amount.isLessThan(quantity("1Mi")) && amount.isLessThan(quantity("256Gi")))
      messageExpression: >-
        "gateway.resources.requests.memory is " + string(dyn(variables.gateway.?requests.?memory.orValue(0))) + ", which is probably a typo. Check its unit: Mi and Gi are mebibytes and gibibytes, no unit is bytes, and m is thousandths of a byte."
    - expression: >-
        [quantity(string(dyn(variables.gateway.?limits.?memory.orValue(0))))].all(amount, !amount.isGreaterThan(quantity("0")) ||
        !amount.isLessThan(quantity("128Mi")) && amount.isLessThan(quantity("256Gi")))
      messageExpression: >-
        "gateway.resources.limits.memory is " + string(dyn(variables.gateway.?limits.?memory.orValue(0))) + ", which is probably a typo. Check its unit: Mi and Gi are mebibytes and gibibytes, no unit is bytes, and m is thousandths of a byte."
    - expression: >-
        [quantity(string(dyn(variables.sidecar.?requests.?cpu.orValue(0))))].all(amount, !amount.isGreaterThan(quantity("0")) ||
        !amount.isLessThan(quantity("0")) && amount.isLessThan(quantity("100")))
      messageExpression: >-
        "sidecar.resources.requests.cpu is " + string(dyn(variables.sidecar.?requests.?cpu.orValue(0))) + ", which is probably a typo. Check its unit: no unit is whole CPUs, and m is thousandths of a CPU."
    - expression: >-
        [quantity(string(dyn(variables.sidecar.?limits.?cpu.orValue(0))))].all(amount, !amount.isGreaterThan(quantity("0")) ||
        !amount.isLessThan(quantity("20m")) && amount.isLessThan(quantity("100")))
      messageExpression: >-
        "sidecar.resources.limits.cpu is " + string(dyn(variables.sidecar.?limits.?cpu.orValue(0))) + ", which is probably a typo. Check its unit: no unit is whole CPUs, and m is thousandths of a CPU."
    - expression: >-
        [quantity(string(dyn(variables.sidecar.?requests.?memory.orValue(0))))].all(amount, !amount.isGreaterThan(quantity("0")) ||
        !amount.isLessThan(quantity("1Mi")) && amount.isLessThan(quantity("256Gi")))
      messageExpression: >-
        "sidecar.resources.requests.memory is " + string(dyn(variables.sidecar.?requests.?memory.orValue(0))) + ", which is probably a typo. Check its unit: Mi and Gi are mebibytes and gibibytes, no unit is bytes, and m is thousandths of a byte."
    - expression: >-
        [quantity(string(dyn(variables.sidecar.?limits.?memory.orValue(0))))].all(amount, !amount.isGreaterThan(quantity("0")) ||
        !amount.isLessThan(quantity("128Mi")) && amount.isLessThan(quantity("256Gi")))
      messageExpression: >-
        "sidecar.resources.limits.memory is " + string(dyn(variables.sidecar.?limits.?memory.orValue(0))) + ", which is probably a typo. Check its unit: Mi and Gi are mebibytes and gibibytes, no unit is bytes, and m is thousandths of a byte."
    - expression: >-
        [quantity(string(dyn(variables.size)))].all(amount, !amount.isGreaterThan(quantity("0")) ||
        !amount.isLessThan(quantity("128Mi")) && amount.isLessThan(quantity("100Ti")))
      messageExpression: >-
        "storage.size is " + string(dyn(variables.size)) + ", which is probably a typo. Check its unit: Mi and Gi are mebibytes and gibibytes, no unit is bytes, and m is thousandths of a byte."
    - expression: variables.spec.?rpc.?limits.?maxBodyBytes.orValue(0) <= 12582912
      message: rpc.limits.maxBodyBytes is more than the 12582912 bytes that a gateway accepts at most.
    - expression: size(variables.unknownFlags) == 0
      messageExpression: >-
        "extraArgs: GoQuorum 24.4.1 exits on " + variables.unknownFlags.join(", ") + ". Check the name and the value, unless your image has other flags."
---
# Source: quorum-operator/templates/policy-keys.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-consortium-keys
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-consortium-keys
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-keys.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-node-keys
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-node-keys
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-keys.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-signer-keys
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-signer-keys
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-keys.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-tessera-keys
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-tessera-keys
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-operator.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-role-bindings
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-role-bindings
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-operator.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-namespaces
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-namespaces
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-operator.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-own-resources
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-own-resources
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-organization.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-workloads
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-workloads
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-organization.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-guarded-objects
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-guarded-objects
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-organization.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-plugin-policies
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-plugin-policies
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-organization.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-image-digests
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-image-digests
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-organization.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-validator-deletion
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-validator-deletion
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-references.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-backup-references
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-backup-references
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-references.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-node-references
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-node-references
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-references.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-signer-references
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-signer-references
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-references.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-tessera-references
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-tessera-references
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-remote-management.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-remote-management
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-remote-management
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-remote-management.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-organization-label
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-organization-label
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-remote-management.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-nodes-proxy
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-nodes-proxy
  validationActions: [Deny]
---
# Source: quorum-operator/templates/policy-typos.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-typos
  labels:
    app.kubernetes.io/name: quorum-operator
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: "quorum-operator-0.8.0"
spec:
  policyName: quorum-operator-typos
  validationActions: [Warn]
