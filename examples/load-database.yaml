# Loads a backup's dump into the empty Postgres that the operator provisions for HsmSigner alpha-signer of consortium.yaml (Development).
# Run it before you create the signer's nodes; see "An organization is lost" in docs/RESTORE.md.
# The pod has the signer's label, so creating it requires break-glass access (docs/security-model.md).
#
# A Secret holds up to 1 MiB. Put a larger dump on a volume, and change the volume "dump" below.
#
#   kubectl create secret generic load-database -n demo-alpha --from-file=dump.ndjson=./restored/databases/signer-alpha-signer.ndjson
#   sed "s|SIDECAR_IMAGE|$(kubectl -n quorum-system get deployment quorum-operator -o jsonpath='{..env[?(@.name=="SIDECAR_IMAGE")].value}')|" examples/load-database.yaml |
#     kubectl apply -f -
#   kubectl wait --for=condition=Complete job/load-database -n demo-alpha
#   kubectl delete -f examples/load-database.yaml; kubectl delete secret load-database -n demo-alpha
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: load-database
  namespace: demo-alpha
data:
  load.json: |
    { "dump": "/dump/dump.ndjson",
      "database": { "kind": "postgres", "host": "alpha-signer-postgres.demo-alpha.svc", "port": 5432, "database": "signer", "user": "signer",
                    "caFile": "/ca/ca.crt", "certFile": "/tls/tls.crt", "keyFile": "/tls/tls.key" } }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: load-database
  namespace: demo-alpha
spec:
  podSelector:
    matchLabels: { app: load-database }
  policyTypes: [Egress]
  egress:
    - to:
        - podSelector:
            matchLabels: { app.kubernetes.io/instance: alpha-signer, quorum-operator.io/component: postgres }
      ports: [{ port: 5432 }]
---
apiVersion: batch/v1
kind: Job
metadata:
  name: load-database
  namespace: demo-alpha
spec:
  # The database may not be up yet. Retries are safe, because a dump loads completely or not at all.
  backoffLimit: 6
  template:
    metadata:
      labels: { app: load-database, quorum-operator.io/signer: alpha-signer }
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext: { runAsNonRoot: true, runAsUser: 10003, runAsGroup: 10003, fsGroup: 10003, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: load
          image: SIDECAR_IMAGE
          imagePullPolicy: IfNotPresent
          command: [/usr/local/bin/node, /app/main.mjs, load-database, --config, /config/load.json]
          resources: { requests: { cpu: 20m, memory: 128Mi }, limits: { memory: 1Gi } }
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts:
            - { name: config, mountPath: /config, readOnly: true }
            - { name: dump, mountPath: /dump, readOnly: true }
            - { name: tls, mountPath: /tls, readOnly: true }
            - { name: ca, mountPath: /ca, readOnly: true }
      volumes:
        - { name: config, configMap: { name: load-database } }
        - { name: dump, secret: { secretName: load-database, defaultMode: 0440 } }
        - { name: tls, secret: { secretName: alpha-signer-database-tls, defaultMode: 0440 } }
        - { name: ca, configMap: { name: organization-ca } }
