{{- if .Values.admissionPolicies.enabled }}
{{- $claims := "^data-.+-[0-9]+$|-signer-database$" | quote }}
{{- $dnsRanges := list "[0-9.]+/32" "[0-9a-fA-F:]+/128" "10[.][0-9.]+/([89]|[1-3][0-9])" "172[.](1[6-9]|2[0-9]|3[01])[.][0-9.]+/(1[2-9]|[23][0-9])" "(192[.]168|169[.]254)[.][0-9.]+/(1[6-9]|[23][0-9])" "[fF][dD][0-9a-fA-F]{2}:[0-9a-fA-F:]+/([89]|[1-9][0-9]+)" | join "|" | printf "^(%s)$" | quote }}
# Only the operator creates workloads in an organization's namespace. The exception is client applications (label
# quorum-operator.io/client), which may not use the labels of ledger pods or the operator's ServiceAccounts, Secrets and
# volumes. Without this policy, any user who can create pods there could read node keys, or have the ledger's Services
# and NetworkPolicies select their pod.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-workloads
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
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
    {{- include "quorum-operator.callers" . | nindent 4 }}
    {{- include "quorum-operator.workloadCreators" . | nindent 4 }}
    {{- include "quorum-operator.uses" . | nindent 4 }}
    {{- include "quorum-operator.inertMetadata" . | nindent 4 }}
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
        request.resource.resource + " " + request.name + " in " + request.namespace + " is managed by the operator. Its owner references, and the labels, annotations and finalizers that the operator or the garbage collector reads, cannot be changed. {{ include "quorum-operator.emergency" . }}"
    # Add-ons in kube-system need no client label. The validations below still keep their pods from the ledger.
    - expression: >-
        variables.ours || variables.unchanged || request.userInfo.username.startsWith("system:serviceaccount:kube-system:") ||
        ("quorum-operator.io/client" in variables.labels && variables.labels["quorum-operator.io/client"] == "true")
      reason: Forbidden
      messageExpression: >-
        "in the namespace of an organization (" + request.namespace + ") only the operator creates workloads. To run a client application here, give its pods the label quorum-operator.io/client: \"true\". Run other workloads in another namespace. {{ include "quorum-operator.emergency" . }}"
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
        variables.ours || variables.unchanged || !variables.claims.exists(name, name.matches({{ $claims }}))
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
        variables.advice[?"scale"].orValue("Change the custom resource instead.").replace("NAME", variables.instance) + " Remove any HorizontalPodAutoscaler that targets it. {{ include "quorum-operator.emergency" . }}"
  auditAnnotations:
    - key: break-glass
      valueExpression: variables.used
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-workloads
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
spec:
  policyName: quorum-operator-workloads
  validationActions: [Deny]
---
# NetworkPolicies are additive, so one permissive policy would undo the operator's. Users may create them only for
# client pods, for CloudNativePG Clusters (which store Tessera payloads), for DNS, or without any rule. Users may not
# edit or delete the operator's policies, the genesis or the CAs, and may not clone a node's volume.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-guarded-objects
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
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
    {{- include "quorum-operator.callers" . | nindent 4 }}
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
        request.resource.resource == "persistentvolumeclaims" ? has(object.spec.dataSourceRef) && object.spec.dataSourceRef.kind == "PersistentVolumeClaim" && object.spec.dataSourceRef.name.matches({{ $claims }}) :
        request.resource.resource == "configmaps" ? variables.before.metadata.name in [variables.consortium + "-genesis", "organization-ca", "operator-ca", "members-ca"] :
        variables.before.metadata.name == "organization-ca" || variables.before.metadata.name.endsWith("-nodes-ca")
    {{- include "quorum-operator.inertMetadata" . | nindent 4 }}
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
        rule.to.all(peer, !has(peer.ipBlock) || peer.ipBlock.cidr.matches({{ $dnsRanges }})))
  validations:
    - expression: variables.ours || !(request.operation in ["UPDATE", "DELETE"]) || !variables.guarded || variables.harmless
      reason: Forbidden
      messageExpression: >-
        request.resource.resource + " " + variables.before.metadata.name + " in " + request.namespace + " is managed by the operator and cannot be edited or deleted. Change the custom resource instead. {{ include "quorum-operator.emergency" . }}"
    - expression: >-
        variables.ours || request.resource.resource != "networkpolicies" || request.operation == "DELETE" || variables.guarded ||
        variables.harmless || variables.denyOnlyPolicy || variables.clientPolicy || variables.dnsPolicy
      reason: Forbidden
      messageExpression: >-
        "NetworkPolicies are additive, so a new one could allow traffic that the operator denies. In " + request.namespace + " you can create them only without any rule, for your own pods (podSelector.matchLabels with quorum-operator.io/client: \"true\", or with cnpg.io/cluster for a database), or for DNS only (egress to ports 53 and 5353 of pods, private ranges or single addresses; or set the Helm value networkPolicy.dns). {{ include "quorum-operator.emergency" . }}"
    - expression: >-
        variables.ours || request.resource.resource != "networkpolicies" || request.operation != "CREATE" && variables.guarded ||
        request.operation == "DELETE" || object.metadata.?labels[?"app.kubernetes.io/managed-by"].orValue("") != "quorum-operator"
      reason: Forbidden
      message: only the operator can create a NetworkPolicy with the label app.kubernetes.io/managed-by=quorum-operator
    # System controllers are not exempt, because they create claims on behalf of pods and StatefulSets.
    - expression: variables.operator || variables.breakGlass || request.resource.resource != "persistentvolumeclaims" || !variables.guarded
      reason: Forbidden
      messageExpression: >-
        "claim " + object.spec.dataSourceRef.name + " in " + request.namespace + " holds chain data, private state or a database and cannot be cloned. Use a QuorumBackup instead. {{ include "quorum-operator.emergency" . }}"
  auditAnnotations:
    - key: break-glass
      valueExpression: >-
        variables.guarded ? variables.used : ""
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-guarded-objects
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
spec:
  policyName: quorum-operator-guarded-objects
  validationActions: [Deny]
---
# Network plugins have their own policy kinds, which add to or take precedence over NetworkPolicies. Their cluster-wide
# kinds are left to cluster administrators.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-plugin-policies
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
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
    {{- include "quorum-operator.callers" . | nindent 4 }}
    {{- include "quorum-operator.workloadCreators" . | nindent 4 }}
    {{- include "quorum-operator.inertMetadata" . | nindent 4 }}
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
        "PolicyEndpoints enforce the NetworkPolicies in " + request.namespace + ", so only the network policy controller of EKS can write or delete them. If " + request.userInfo.username + " is that controller, add it to the Helm value admissionPolicies.workloads.allowedUsers. {{ include "quorum-operator.emergency" . }}"
    - expression: request.resource.resource == "policyendpoints" || variables.operator || variables.system || variables.breakGlass || variables.unchanged
      reason: Forbidden
      messageExpression: >-
        request.resource.resource + "." + request.resource.group + " cannot be created or edited in " + request.namespace + ", because they could allow traffic that the operator denies. Use a networking.k8s.io NetworkPolicy for client pods (podSelector.matchLabels with quorum-operator.io/client: \"true\"). {{ include "quorum-operator.emergency" . }}"
  auditAnnotations:
    - key: break-glass
      valueExpression: variables.used
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-plugin-policies
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
spec:
  policyName: quorum-operator-plugin-policies
  validationActions: [Deny]
---
# Tags are mutable, so every pod must pin its images by digest, whoever creates it. Development is exempt. The operator
# labels each namespace with its Consortium's environment, and an unlabelled namespace is not exempt.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-image-digests
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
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
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-image-digests
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
spec:
  policyName: quorum-operator-image-digests
  validationActions: [Deny]
---
# A finalizer keeps a validator until it is voted out. Foreground deletion, which is Argo CD's default, deletes the
# validator's pod and possibly its volume first, regardless of the finalizer, and they are not recreated. The namespace
# controller deletes in the background.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-validator-deletion
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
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
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-validator-deletion
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
spec:
  policyName: quorum-operator-validator-deletion
  validationActions: [Deny]
{{- end }}
