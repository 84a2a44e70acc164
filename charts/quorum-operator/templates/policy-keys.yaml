{{- /*
Deletion protection, one policy per kind that uses keys. The resources of that kind are the policy's parameters: the API server evaluates it once
for each of them in the namespace of the request. Each policy defines the variable `used`. See docs/adr/0027.
*/}}
{{- define "quorum-operator.deletion" -}}
# With Fail, a missing CRD would block every deletion, including those of the namespace controller. Without the CRD nothing uses the keys.
failurePolicy: Ignore
paramKind:
  apiVersion: quorum-operator.io/v1alpha1
  kind: {{ .kind }}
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
      !(request.userInfo.username in [{{ include "quorum-operator.username" .root | quote }}, "system:kube-controller-manager",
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
      variables.kind + " " + variables.name + " is in use by {{ .kind }} " + params.metadata.name + " and holds keys or data that cannot be recreated. " +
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
{{- end }}

{{- if .Values.admissionPolicies.enabled }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-consortium-keys
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
spec:
  {{- include "quorum-operator.deletion" (dict "root" . "kind" "Consortium") | nindent 2 }}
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
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-node-keys
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
spec:
  {{- include "quorum-operator.deletion" (dict "root" . "kind" "QuorumNode") | nindent 2 }}
    # Chain data is not listed: a node fetches it again from its peers.
    - name: used
      expression: >-
        variables.kind == "Namespace" ||
        variables.kind == "Secret" && variables.name == params.metadata.name + "-nodekey" ||
        variables.kind == "PersistentVolumeClaim" && variables.name == params.metadata.name + "-signer-database"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-signer-keys
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
spec:
  {{- include "quorum-operator.deletion" (dict "root" . "kind" "HsmSigner") | nindent 2 }}
    - name: used
      expression: >-
        variables.kind == "Namespace" ||
        variables.kind == "Secret" && (variables.name == params.metadata.name + "-token" ||
        variables.name == params.spec.?token.?pinSecretRef.?name.orValue(params.metadata.name + "-pin")) ||
        variables.kind == "PersistentVolumeClaim" && has(params.spec.database.provision) && variables.name == "data-" + params.metadata.name + "-postgres-0"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-tessera-keys
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
spec:
  {{- include "quorum-operator.deletion" (dict "root" . "kind" "TesseraNode") | nindent 2 }}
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
{{- range list "consortium" "node" "signer" "tessera" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-{{ . }}-keys
  labels:
    {{- include "quorum-operator.labels" $ | nindent 4 }}
spec:
  policyName: quorum-operator-{{ . }}-keys
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
{{- end }}
{{- end }}
