apiVersion: v1
kind: Service
metadata:
  name: alpha-signer-postgres
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: postgres
    app.kubernetes.io/instance: alpha-signer
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: postgres
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: HsmSigner
      name: alpha-signer
      uid: uid-of-signer
      controller: true
      blockOwnerDeletion: true
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/instance: alpha-signer
    quorum-operator.io/component: postgres
  ports:
    - name: postgres
      port: 5432
      targetPort: 5432
      protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: alpha-signer-postgres
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: postgres
    app.kubernetes.io/instance: alpha-signer
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: postgres
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: HsmSigner
      name: alpha-signer
      uid: uid-of-signer
      controller: true
      blockOwnerDeletion: true
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/instance: alpha-signer
      quorum-operator.io/component: postgres
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              quorum-operator.io/signer: alpha-signer
      ports:
        - port: 5432
          protocol: TCP
  egress: []
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: alpha-signer-postgres
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: postgres
    app.kubernetes.io/instance: alpha-signer
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: postgres
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: HsmSigner
      name: alpha-signer
      uid: uid-of-signer
      controller: true
      blockOwnerDeletion: true
data:
  pg_hba.conf: |
    # The signing sidecars, by certificate. Everything else is refused: other users, plain connections, local ones.
    hostssl signer signer all cert map=signers
    local signer signer scram-sha-256
  pg_ident.conf: |
    signers alpha-signer.signer.database signer
  postgresql.conf: |
    listen_addresses = '*'
    port = 5432
    unix_socket_directories = '/run/postgresql'
    hba_file = '/etc/quorum/postgres/pg_hba.conf'
    ident_file = '/etc/quorum/postgres/pg_ident.conf'
    ssl = on
    ssl_min_protocol_version = 'TLSv1.3'
    ssl_cert_file = '/etc/quorum/tls/tls.crt'
    ssl_key_file = '/etc/quorum/tls/tls.key'
    ssl_ca_file = '/etc/quorum/organization-ca/ca.crt'
    password_encryption = 'scram-sha-256'
    max_connections = 100
    shared_buffers = '64MB'
    jit = off
    log_connections = off
    log_statement = 'none'
    timezone = 'UTC'
    log_timezone = 'UTC'
  start.sh: |
    #!/bin/sh
    set -eu
    umask 077
    data=/data/data

    # The operator copies the termination message into the HsmSigner's status.
    fail() {
      echo "$1" >&2
      echo "$1" > /dev/termination-log || true
      exit 1
    }

    # initdb and single-user mode need a passwd entry. The official images have none for this uid, but include nss_wrapper.
    provide_user() {
      if id -un >/dev/null 2>&1; then return; fi
      for library in /usr/lib/*/libnss_wrapper.so /usr/lib*/libnss_wrapper.so; do
        [ -e "$library" ] || continue
        echo "database:x:$(id -u):$(id -g)::/nonexistent:/bin/false" > /run/postgresql/passwd
        echo "database:x:$(id -g):" > /run/postgresql/group
        export LD_PRELOAD="$library" NSS_WRAPPER_PASSWD=/run/postgresql/passwd NSS_WRAPPER_GROUP=/run/postgresql/group
        return
      done
      fail "The image has neither a user with uid $(id -u) nor nss_wrapper. Set spec.database.provision.image to an official postgres image."
    }

    version=$(postgres --version) ||
      fail "The image has no postgres program on its PATH. Set spec.database.provision.image to an official postgres image."
    major=$(echo "$version" | sed 's/^[^0-9]*//; s/[^0-9].*//')

    if [ ! -s "$data/PG_VERSION" ]; then
      # Release 0.1.0 with an official image left an empty mount point here, or one with an unused data.new in it.
      rm -rf "$data.new" "$data/data.new"
      [ ! -e "$data" ] || rmdir "$data" ||
        fail "Directory $data has files but no PG_VERSION, and was left unchanged. Restore the volume or a backup."
      # The rename is atomic, so an interrupted initialization starts again from nothing.
      (
        provide_user
        initdb --pgdata="$data.new" --username=postgres --auth=reject --encoding=UTF8 --locale=C.UTF-8 --data-checksums
        echo 'CREATE ROLE signer LOGIN;' | postgres --single -D "$data.new" -c exit_on_error=on postgres
        echo 'CREATE DATABASE signer OWNER signer;' | postgres --single -D "$data.new" -c exit_on_error=on postgres
      )
      mv "$data.new" "$data"
      sync
    fi

    stored=$(cat "$data/PG_VERSION")
    [ "$stored" = "$major" ] ||
      fail "The volume holds data of PostgreSQL $stored, but the image has PostgreSQL $major. The data is unchanged. Set spec.database.provision.image to an image of version $stored, such as postgres:$stored."

    # Applying fsGroup to a volume adds group write permission, which Postgres refuses.
    chmod 0700 "$data"

    # The server reads its certificate when it is told to; certificates are renewed in place.
    tls() { cat /etc/quorum/tls/tls.crt /etc/quorum/organization-ca/ca.crt; }
    server=$$
    before=$(tls)
    (
      while sleep 30 && kill -0 "$server"; do
        now=$(tls) || continue
        if [ "$now" != "$before" ]; then
          before=$now
          kill -HUP "$server" || exit 0
        fi
      done
    ) &

    exec postgres -D "$data" -c config_file=/etc/quorum/postgres/postgresql.conf
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: alpha-signer-postgres
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: postgres
    app.kubernetes.io/instance: alpha-signer
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: postgres
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: HsmSigner
      name: alpha-signer
      uid: uid-of-signer
      controller: true
      blockOwnerDeletion: true
spec:
  replicas: 1
  serviceName: alpha-signer-postgres
  podManagementPolicy: Parallel
  revisionHistoryLimit: 2
  updateStrategy:
    type: OnDelete
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/instance: alpha-signer
      quorum-operator.io/component: postgres
  template:
    metadata:
      labels:
        app.kubernetes.io/managed-by: quorum-operator
        app.kubernetes.io/name: postgres
        app.kubernetes.io/instance: alpha-signer
        quorum-operator.io/consortium: demo
        quorum-operator.io/organization: alpha
        quorum-operator.io/component: postgres
      annotations:
        quorum-operator.io/config-hash: e216261d
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      shareProcessNamespace: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 10004
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 60
      containers:
        - name: postgres
          image: postgres:1
          imagePullPolicy: IfNotPresent
          command:
            - /bin/sh
            - -c
            - ulimit -c 0 && echo 0 > /proc/self/coredump_filter && exec /bin/sh "$@"
            - /bin/sh
          args:
            - /etc/quorum/postgres/start.sh
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            runAsNonRoot: true
            runAsUser: 10004
            runAsGroup: 10004
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            seccompProfile:
              type: RuntimeDefault
          resources:
            requests:
              cpu: 50m
              memory: 128Mi
            limits:
              memory: 512Mi
          ports:
            - name: postgres
              containerPort: 5432
              protocol: TCP
          lifecycle:
            preStop:
              exec:
                command:
                  - pg_ctl
                  - stop
                  - -D
                  - /data/data
                  - -m
                  - fast
                  - --no-wait
          startupProbe:
            exec:
              command:
                - pg_isready
                - --quiet
                - --host
                - /run/postgresql
                - --port
                - "5432"
                - -U
                - signer
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 900
          livenessProbe:
            exec:
              command:
                - pg_isready
                - --quiet
                - --host
                - /run/postgresql
                - --port
                - "5432"
                - -U
                - signer
            periodSeconds: 30
            timeoutSeconds: 5
            failureThreshold: 6
            initialDelaySeconds: 1650
          readinessProbe:
            exec:
              command:
                - pg_isready
                - --quiet
                - --host
                - /run/postgresql
                - --port
                - "5432"
                - -U
                - signer
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 2
          volumeMounts:
            - name: config
              mountPath: /etc/quorum/postgres
              readOnly: true
            - name: tls
              mountPath: /etc/quorum/tls
              readOnly: true
            - name: organization-ca
              mountPath: /etc/quorum/organization-ca
              readOnly: true
            - name: data
              mountPath: /data
            - name: run
              mountPath: /run/postgresql
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: alpha-signer-postgres
            defaultMode: 292
        - name: tls
          secret:
            secretName: alpha-signer-postgres-tls
            defaultMode: 288
        - name: organization-ca
          configMap:
            name: organization-ca
            defaultMode: 292
        - name: run
          emptyDir:
            sizeLimit: 8Mi
        - name: tmp
          emptyDir:
            sizeLimit: 256Mi
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 1Gi
