{{- /*
Warns at `kubectl apply` about settings that can work but are usually typos. The operator reports the same in conditions: see
operator/src/domain/workload/sizing/setting-warnings.ts for the bounds, and quorum-node/extra-args.ts for the pattern.
*/}}
{{- $knownArgument := `^--((cache|cache[.]database|cache[.]gc|cache[.]snapshot|cache[.]trie|ethash[.]cachesinmem|ethash[.]cachesondisk|ethash[.]dagsinmem|ethash[.]dagsondisk|gpo[.]blocks|gpo[.]maxprice|gpo[.]percentile|light[.]egress|light[.]ingress|light[.]maxpeers|light[.]serve|maxpeers|maxpendpeers|ulc[.]fraction)=[-+]?(0[xX][0-9a-fA-F_]+|(0[bBoO])?[0-9_]+)|(bloomfilter[.]size|txlookuplimit|txpool[.]accountqueue|txpool[.]accountslots|txpool[.]globalqueue|txpool[.]globalslots|txpool[.]pricebump|txpool[.]pricelimit)=(0[xX][0-9a-fA-F_]+|(0[bBoO])?[0-9_]+)|(cache[.]noprefetch|cache[.]preimages|catalyst|ethash[.]cacheslockmmap|ethash[.]dagslockmmap|exitwhensynced|fakepow|goerli|light[.]nopruning|light[.]nosyncserve|lightkdf|mainnet|nocompaction|privatetriecache[.]enable|rinkeby|ropsten|snapshot|txpool[.]nolocals|ulc[.]onlyannounce|yolov3)(=([01tTfF]|true|TRUE|True|false|FALSE|False))?|(cache[.]trie[.]rejournal|txpool[.]lifetime|txpool[.]rejournal)=[-+]?(0|([0-9.]+(ns|us|µs|ms|s|m|h))+)|(authorizationlist|cache[.]trie[.]journal|ethash[.]cachedir|ethash[.]dagdir|ethstats|identity|trace|txpool[.]journal|txpool[.]locals|ulc[.]servers)=.*)$` }}
{{- $bytes := "Mi and Gi are mebibytes and gibibytes, no unit is bytes, and m is thousandths of a byte" }}
{{- $cpus := "no unit is whole CPUs, and m is thousandths of a CPU" }}
{{- if .Values.admissionPolicies.enabled }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorum-operator-typos
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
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
        variables.spec.?extraArgs.orValue([]).filter(argument, !argument.matches({{ quote $knownArgument }})).map(argument, argument.split("=")[0])
  validations:
    {{- $checks := list }}
    {{- range list
      (list "resources" "variables.resources" `variables.isSigner ? "16Mi" : "128Mi"`)
      (list "gateway.resources" "variables.gateway" `"128Mi"`)
      (list "sidecar.resources" "variables.sidecar" `"128Mi"`) }}
    {{- $field := index . 0 }}
    {{- $value := index . 1 }}
    {{- $checks = concat $checks (list
      (list (print $field ".requests.cpu") (print $value ".?requests.?cpu.orValue(0)") `"0"` "100" $cpus)
      (list (print $field ".limits.cpu") (print $value ".?limits.?cpu.orValue(0)") `"20m"` "100" $cpus)
      (list (print $field ".requests.memory") (print $value ".?requests.?memory.orValue(0)") `"1Mi"` "256Gi" $bytes)
      (list (print $field ".limits.memory") (print $value ".?limits.?memory.orValue(0)") (index . 2) "256Gi" $bytes)) }}
    {{- end }}
    {{- range append $checks (list "storage.size" "variables.size" `"128Mi"` "100Ti" $bytes) }}
    - expression: >-
        [quantity(string(dyn({{ index . 1 }})))].all(amount, !amount.isGreaterThan(quantity("0")) ||
        !amount.isLessThan(quantity({{ index . 2 }})) && amount.isLessThan(quantity({{ index . 3 | quote }})))
      messageExpression: >-
        "{{ index . 0 }} is " + string(dyn({{ index . 1 }})) + ", which is probably a typo. Check its unit: {{ index . 4 }}."
    {{- end }}
    - expression: variables.spec.?rpc.?limits.?maxBodyBytes.orValue(0) <= 12582912
      message: rpc.limits.maxBodyBytes is more than the 12582912 bytes that a gateway accepts at most.
    - expression: size(variables.unknownFlags) == 0
      messageExpression: >-
        "extraArgs: GoQuorum 24.4.1 exits on " + variables.unknownFlags.join(", ") + ". Check the name and the value, unless your image has other flags."
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorum-operator-typos
  labels:
    {{- include "quorum-operator.labels" . | nindent 4 }}
spec:
  policyName: quorum-operator-typos
  validationActions: [Warn]
{{- end }}
