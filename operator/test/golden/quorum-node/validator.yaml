apiVersion: v1
kind: Service
metadata:
  name: alpha-validator-p2p
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: goquorum
    app.kubernetes.io/instance: alpha-validator
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: node
spec:
  type: ClusterIP
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/instance: alpha-validator
    quorum-operator.io/component: node
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
  ports:
    - name: p2p
      port: 30303
      protocol: TCP
      targetPort: 30303
---
apiVersion: v1
kind: Service
metadata:
  name: alpha-validator
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: goquorum
    app.kubernetes.io/instance: alpha-validator
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: node
    quorum-operator.io/role: validator
  annotations:
    prometheus.io/scrape: "true"
    prometheus.io/scheme: https
    prometheus.io/port: "9443"
    prometheus.io/path: /metrics
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: QuorumNode
      name: alpha-validator
      uid: uid-node
      controller: true
      blockOwnerDeletion: true
spec:
  type: ClusterIP
  ipFamilyPolicy: PreferDualStack
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/instance: alpha-validator
    quorum-operator.io/component: node
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
  ports:
    - name: door
      port: 8443
      targetPort: 8443
      protocol: TCP
    - name: ops
      port: 9443
      targetPort: 9443
      protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: alpha-validator
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: goquorum
    app.kubernetes.io/instance: alpha-validator
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: node
    quorum-operator.io/role: validator
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: QuorumNode
      name: alpha-validator
      uid: uid-node
      controller: true
      blockOwnerDeletion: true
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/instance: alpha-validator
      quorum-operator.io/component: node
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              quorum-operator.io/component: node
              quorum-operator.io/organization: alpha
        - podSelector:
            matchLabels:
              quorum-operator.io/component: signer
              quorum-operator.io/organization: alpha
      ports:
        - port: 8443
          protocol: TCP
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: quorum-operator
          podSelector:
            matchLabels:
              app.kubernetes.io/name: quorum-operator
              app.kubernetes.io/component: operator
      ports:
        - port: 9443
          protocol: TCP
    - from:
        - namespaceSelector:
            matchLabels:
              quorum-operator.io/consortium: demo
          podSelector:
            matchLabels:
              quorum-operator.io/component: node
              quorum-operator.io/consortium: demo
      ports:
        - port: 30303
          protocol: TCP
  egress:
    - to:
        - namespaceSelector:
            matchLabels:
              quorum-operator.io/consortium: demo
          podSelector:
            matchLabels:
              quorum-operator.io/component: node
              quorum-operator.io/consortium: demo
      ports:
        - port: 30303
          protocol: TCP
    - to:
        - podSelector:
            matchLabels:
              quorum-operator.io/component: node
              quorum-operator.io/organization: alpha
      ports:
        - port: 8443
          protocol: TCP
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: alpha-validator
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: goquorum
    app.kubernetes.io/instance: alpha-validator
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: node
    quorum-operator.io/role: validator
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: QuorumNode
      name: alpha-validator
      uid: uid-node
      controller: true
      blockOwnerDeletion: true
spec:
  maxUnavailable: 0
  selector:
    matchLabels:
      app.kubernetes.io/instance: alpha-validator
      quorum-operator.io/component: node
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: alpha-validator-peers
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: goquorum
    app.kubernetes.io/instance: alpha-validator
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: node
    quorum-operator.io/role: validator
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: QuorumNode
      name: alpha-validator
      uid: uid-node
      controller: true
      blockOwnerDeletion: true
data:
  static-nodes.json:
    - enode://2c0b7cf95324a07d05398b240174dc0c2be444d96b159aa6c7f7b1e668680991ae31a9c671a36543f46cea8fce6984608aa316aa0472a7eed08847440218cb2f@10.96.0.4:30303?discport=0
    - enode://3c72addb4fdf09af94f0c94d7fe92a386a7e70cf8a1d85916386bb2535c7b1b13b306b0fe085665d8fc1b28ae1676cd3ad6e08eaeda225fe38d0da4de55703e0@10.96.0.3:30303?discport=0
    - enode://466d7fcae563e5cb09a0d1870bb580344804617879a14949cf22285f1bae3f276728176c3c6431f8eeda4538dc37c865e2784f3a9e77d044f33e407797e1278a@10.96.0.2:30303?discport=0
  permissioned-nodes.json:
    - enode://2c0b7cf95324a07d05398b240174dc0c2be444d96b159aa6c7f7b1e668680991ae31a9c671a36543f46cea8fce6984608aa316aa0472a7eed08847440218cb2f@0.0.0.0:1?discport=0
    - enode://3c72addb4fdf09af94f0c94d7fe92a386a7e70cf8a1d85916386bb2535c7b1b13b306b0fe085665d8fc1b28ae1676cd3ad6e08eaeda225fe38d0da4de55703e0@0.0.0.0:1?discport=0
    - enode://466d7fcae563e5cb09a0d1870bb580344804617879a14949cf22285f1bae3f276728176c3c6431f8eeda4538dc37c865e2784f3a9e77d044f33e407797e1278a@0.0.0.0:1?discport=0
    - enode://4f355bdcb7cc0af728ef3cceb9615d90684bb5b2ca5f859ab0f0b704075871aa385b6b1b8ead809ca67454d9683fcf2ba03456d6fe2c4abe2b07f0fbdbb2f1c1@0.0.0.0:1?discport=0
  doors.json:
    doors: []
  members.json:
    members:
      - address: "0x7564105e977516c53be337314c7e53838967bdac"
        id: 2c0b7cf95324a07d05398b240174dc0c2be444d96b159aa6c7f7b1e668680991ae31a9c671a36543f46cea8fce6984608aa316aa0472a7eed08847440218cb2f
        node: delta-validator
        organization: delta
        role: Validator
        validator: true
      - address: "0x5cbdd86a2fa8dc4bddd8a8f69dba48572eec07fb"
        id: 3c72addb4fdf09af94f0c94d7fe92a386a7e70cf8a1d85916386bb2535c7b1b13b306b0fe085665d8fc1b28ae1676cd3ad6e08eaeda225fe38d0da4de55703e0
        node: charlie-validator
        organization: charlie
        role: Validator
        validator: true
      - address: "0x1563915e194d8cfba1943570603f7606a3115508"
        id: 466d7fcae563e5cb09a0d1870bb580344804617879a14949cf22285f1bae3f276728176c3c6431f8eeda4538dc37c865e2784f3a9e77d044f33e407797e1278a
        node: bravo-validator
        organization: bravo
        role: Validator
        validator: true
      - address: "0x19e7e376e7c213b7e7e7e46cc70a5dd086daff2a"
        id: 4f355bdcb7cc0af728ef3cceb9615d90684bb5b2ca5f859ab0f0b704075871aa385b6b1b8ead809ca67454d9683fcf2ba03456d6fe2c4abe2b07f0fbdbb2f1c1
        node: alpha-validator
        organization: alpha
        role: Validator
        validator: true
---
apiVersion: v1
kind: Secret
metadata:
  name: alpha-validator-door-e88f69b4
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: goquorum
    app.kubernetes.io/instance: alpha-validator
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: node
    quorum-operator.io/role: validator
    quorum-operator.io/config: door
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: QuorumNode
      name: alpha-validator
      uid: uid-node
      controller: true
      blockOwnerDeletion: true
type: Opaque
immutable: true
decoded:
  door.json:
    chain:
      chainId: 83210
      configHash: bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb
      genesisSha256: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
    cors:
      origins: []
    doorsFile: /etc/quorum/doors/doors.json
    evidence:
      processes:
        - command: geth
          container: geth
          uid: 10001
        - command: main.mjs
          container: door
          uid: 10003
    ledger:
      membersFile: /etc/quorum/doors/members.json
      retentionDays: 400
    limits:
      burst: 400
      concurrency: 256
      maxBatch: 100
      maxBodyBytes: 5242880
      requestsPerSecond: 200
    listen:
      door:
        port: 8443
      ops:
        port: 9443
      probes:
        port: 8080
    logging:
      level: info
    node:
      consortium: demo
      name: alpha-validator
      namespace: demo-alpha
      organization: alpha
      role: Validator
    tls:
      certFile: /etc/quorum/tls/tls.crt
      keyFile: /etc/quorum/tls/tls.key
      operatorCaFile: /etc/quorum/operator-ca/ca.crt
      organizationCaFile: /etc/quorum/organization-ca/ca.crt
    upstream:
      http: http://127.0.0.1:8545
      metrics: http://127.0.0.1:6060/debug/metrics/prometheus
      ws: ws://127.0.0.1:8546
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: alpha-validator
  namespace: demo-alpha
  labels:
    app.kubernetes.io/managed-by: quorum-operator
    app.kubernetes.io/name: goquorum
    app.kubernetes.io/instance: alpha-validator
    quorum-operator.io/consortium: demo
    quorum-operator.io/organization: alpha
    quorum-operator.io/component: node
    quorum-operator.io/role: validator
  annotations:
    quorum-operator.io/node-generation: "1"
    quorum-operator.io/images: quorum-operator.local/quorum:1 quorum-operator.local/signer-sidecar:1
  ownerReferences:
    - apiVersion: quorum-operator.io/v1alpha1
      kind: QuorumNode
      name: alpha-validator
      uid: uid-node
      controller: true
      blockOwnerDeletion: true
spec:
  replicas: 1
  serviceName: alpha-validator
  podManagementPolicy: Parallel
  revisionHistoryLimit: 1
  updateStrategy:
    type: OnDelete
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/instance: alpha-validator
      quorum-operator.io/component: node
  template:
    metadata:
      labels:
        app.kubernetes.io/managed-by: quorum-operator
        app.kubernetes.io/name: goquorum
        app.kubernetes.io/instance: alpha-validator
        quorum-operator.io/consortium: demo
        quorum-operator.io/organization: alpha
        quorum-operator.io/component: node
        quorum-operator.io/role: validator
      annotations:
        quorum-operator.io/genesis-sha256: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      shareProcessNamespace: true
      securityContext:
        runAsNonRoot: true
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 180
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                namespaceSelector:
                  matchLabels:
                    quorum-operator.io/consortium: demo
                labelSelector:
                  matchLabels:
                    quorum-operator.io/consortium: demo
                    quorum-operator.io/component: node
                    quorum-operator.io/role: validator
      initContainers:
        - name: door
          image: quorum-operator.local/signer-sidecar:1
          imagePullPolicy: IfNotPresent
          restartPolicy: Always
          command:
            - /bin/sh
            - -c
            - ulimit -c 0 && echo 0 > /proc/self/coredump_filter && exec /usr/local/bin/node "$@"
            - /usr/local/bin/node
          args:
            - /app/main.mjs
            - door
            - --config
            - /etc/quorum/door/door.json
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: ISSUERS_FILE
              value: /etc/quorum/issuers/issuers.json
          securityContext:
            runAsNonRoot: true
            runAsUser: 10003
            runAsGroup: 10003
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
              memory: 160Mi
            limits:
              memory: 384Mi
          ports:
            - name: door
              containerPort: 8443
              protocol: TCP
            - name: ops
              containerPort: 9443
              protocol: TCP
            - name: probes
              containerPort: 8080
              protocol: TCP
          readinessProbe:
            httpGet:
              path: /readyz
              port: 8080
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 3
          livenessProbe:
            httpGet:
              path: /livez
              port: 8080
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 6
          volumeMounts:
            - name: door-config
              mountPath: /etc/quorum/door
              readOnly: true
            - name: issuers
              mountPath: /etc/quorum/issuers
              readOnly: true
            - name: tls
              mountPath: /etc/quorum/tls
              readOnly: true
            - name: operator-ca
              mountPath: /etc/quorum/operator-ca
              readOnly: true
            - name: organization-ca
              mountPath: /etc/quorum/organization-ca
              readOnly: true
            - name: peers
              mountPath: /etc/quorum/doors
              readOnly: true
            - name: door-tmp
              mountPath: /tmp
        - name: genesis-init
          image: quorum-operator.local/quorum:1
          imagePullPolicy: IfNotPresent
          command:
            - /bin/sh
            - -c
            - |-
              ulimit -c 0 && echo 0 > /proc/self/coredump_filter && ln -sfn /config/peers/static-nodes.json /data/static-nodes.json && ln -sfn /config/peers/permissioned-nodes.json /data/permissioned-nodes.json && unset HOME && { [ -d /data/geth/chaindata ] || { mkdir -p /data/geth && touch /data/geth/first-run-due; }; } && { [ ! -e /data/geth/first-run-due ] || { geth "$@" && { geth --datadir /data --networkid 83210 --nodiscover --maxpeers 0 --port 0 --ipcdisable --gcmode archive --cache 16 --verbosity 1 --exec 'istanbul.getValidators()' console; rm /data/geth/first-run-due; }; }; } && if [ -e /config/hold/transitions ]; then
              read -r current undecided known < /config/hold/transitions
              get() { geth --datadir /data --cache 16 --verbosity 1 db get "$1" | sed -n 's/^key 0x[0-9a-f]*: 0x//p'; }
              text() { fold -w 128 | awk '{ for (i = 1; i < length($0); i += 2) printf "%c", (index("0123456789abcdef", substr($0, i, 1)) - 1) * 16 + index("0123456789abcdef", substr($0, i + 1, 1)) - 1 }'; }
              transitions() { printf '%s\n' "$1" | sed -n 's/.*"transitions":\(.*\),"isQuorum".*/\1/p'; }
              head=$(get "0x48$(get 0x4c617374426c6f636b)")
              [ -n "$head" ] || { echo 'Fatal: cannot read the height of the chain data' >&2; exit 1; }
              head=$(printf %d "0x$head")
              key=0x657468657265756d2d636f6e6669672d$(get 0x6800000000000000006e)
              stored=$(get "$key" | text)
              if [ "$head" -gt 0 ] && [ -n "$stored" ]; then
                if [ "$head" -ge "$undecided" ] || [ "$(cat /config/genesis/configHash)" != "$current" ]; then
                  echo "Keeping the stored transitions at block $head"
                  exit 0
                fi
                if geth "$@" 2>&1 | grep -q 'mismatching .*transitions'; then
                  for block in $(transitions "$stored" | grep -o '"block":[0-9]*' | cut -d : -f 2); do
                    case " $known " in *" $block "*) ;; *)
                      echo "Fatal: the chain data has a transition at block $block that the Consortium lacks" >&2
                      exit 1
                    esac
                  done
                  echo "Replacing the stored transitions at block $head"
                  geth --datadir /data --cache 16 --verbosity 1 db delete "$key"
                fi
              fi
              fi && exec geth "$@"
            - geth
          args:
            - --datadir
            - /data
            - init
            - /config/genesis/genesis.json
          env:
            - name: PRIVATE_CONFIG
              value: ignore
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            runAsGroup: 10001
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            seccompProfile:
              type: RuntimeDefault
          resources:
            requests:
              cpu: 20m
              memory: 64Mi
            limits:
              memory: 256Mi
          volumeMounts:
            - name: data
              mountPath: /data
            - name: genesis
              mountPath: /config/genesis
              readOnly: true
            - name: geth-tmp
              mountPath: /tmp
            - name: peers
              mountPath: /config/hold
              readOnly: true
      containers:
        - name: geth
          image: quorum-operator.local/quorum:1
          imagePullPolicy: IfNotPresent
          command:
            - /bin/sh
            - -c
            - "ulimit -c 0 && echo 0 > /proc/self/coredump_filter && unset HOME && for file in /config/peers/seal-from-*; do height=${file##*-}; done && case $height in \"\"|*[!0-9]*) height=0; esac && { [ \"$height\" = 0 ] || ( cd /tmp && SCRATCH=. && read_key() { geth --datadir \"$1\" --syncmode light --cache 64 db get \"$2\" 2> \"$SCRATCH/words\" | sed -n 's/^key 0x[0-9a-f]*: 0x//p'; } && mkdir -p head/geth && ln -sfn /data/geth/chaindata head/geth/lightchaindata && last=$(read_key head 0x4c617374426c6f636b) && [ -n \"$last\" ] && head=$(read_key head \"0x48$last\") && [ \"$((0x0$head))\" -ge \"$height\" ] ) || { printf 'var height = %s, peers = \"%s\"; %s' \"$height\" /config/peers 'var first = eth.blockNumber, started = Date.now() / 1000, held = true; function exists(file) { try { loadScript(file + \"/\") } catch (error) { return /not a directory/.test(error) } } function check() { var head = held && eth.getBlock(\"latest\"); if (!head) return; held = !(head.number >= height || (head.number > first && head.timestamp > started) || exists(peers + \"/seal-from-\" + head.number)); if (!held) miner.start(1) } check(); setInterval(check, 250)' > /tmp/seal-guard.js && set -- \"$@\" --mine=false js /tmp/seal-guard.js; }; } && exec geth \"$@\""
            - geth
          args:
            - --datadir
            - /data
            - --datadir.minfreedisk
            - "512"
            - --keystore
            - /keystore
            - --nodekey
            - /secrets/nodekey/nodekey
            - --networkid
            - "83210"
            - --port
            - "30303"
            - --nodiscover
            - --maxpeers
            - "3072"
            - --nat
            - none
            - --permissioned
            - --syncmode
            - full
            - --gcmode
            - archive
            - --cache
            - "128"
            - --mine
            - --miner.threads
            - "1"
            - --miner.gasprice
            - "0"
            - --miner.gastarget
            - "60000000"
            - --miner.gaslimit
            - "60000000"
            - --miner.recommit
            - 10m
            - --txpool.accountqueue
            - "4096"
            - --txpool.globalqueue
            - "4096"
            - --http
            - --http.addr
            - 127.0.0.1
            - --http.port
            - "8545"
            - --http.api
            - eth,net,web3,txpool,istanbul,admin
            - --ws
            - --ws.addr
            - 127.0.0.1
            - --ws.port
            - "8546"
            - --ws.api
            - eth,net,web3
            - --metrics
            - --metrics.addr
            - 127.0.0.1
            - --metrics.port
            - "6060"
            - --ipcdisable
            - --verbosity
            - "3"
            - --log.json
          env:
            - name: PRIVATE_CONFIG
              value: ignore
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            runAsGroup: 10001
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
              memory: 256Mi
            limits:
              memory: 512Mi
          ports:
            - name: p2p
              containerPort: 30303
              protocol: TCP
          lifecycle:
            preStop:
              httpGet:
                path: /prestop
                port: 8080
          livenessProbe:
            httpGet:
              path: /livez/geth
              port: 8080
            initialDelaySeconds: 30
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          volumeMounts:
            - name: data
              mountPath: /data
            - name: geth-tmp
              mountPath: /tmp
            - name: keystore
              mountPath: /keystore
              readOnly: true
            - name: nodekey
              mountPath: /secrets/nodekey
              readOnly: true
            - name: peers
              mountPath: /config/peers
              readOnly: true
      volumes:
        - name: genesis
          configMap:
            name: demo-genesis
            defaultMode: 292
        - name: peers
          configMap:
            name: alpha-validator-peers
            defaultMode: 292
        - name: nodekey
          secret:
            secretName: alpha-validator-nodekey
            defaultMode: 288
            items:
              - key: nodekey
                path: nodekey
        - name: keystore
          emptyDir:
            sizeLimit: 1Mi
        - name: geth-tmp
          emptyDir:
            sizeLimit: 64Mi
        - name: door-config
          secret:
            secretName: alpha-validator-door-e88f69b4
            defaultMode: 288
        - name: issuers
          secret:
            secretName: alpha-validator-issuers
            defaultMode: 288
            optional: true
        - name: tls
          secret:
            secretName: alpha-validator-tls
            defaultMode: 288
        - name: operator-ca
          configMap:
            name: operator-ca
            defaultMode: 292
        - name: organization-ca
          configMap:
            name: organization-ca
            defaultMode: 292
        - name: door-tmp
          emptyDir:
            sizeLimit: 64Mi
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/managed-by: quorum-operator
          app.kubernetes.io/name: goquorum
          app.kubernetes.io/instance: alpha-validator
          quorum-operator.io/consortium: demo
          quorum-operator.io/organization: alpha
          quorum-operator.io/component: node
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 10Gi
