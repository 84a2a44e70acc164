---
# Source: quorum-network/templates/network.yaml
apiVersion: v1
kind: Namespace
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    pod-security.kubernetes.io/enforce: restricted
    quorum-operator.io/consortium: banks
    quorum-operator.io/organization: acme
  name: banks-acme
---
# Source: quorum-network/templates/network.yaml
apiVersion: v1
kind: Namespace
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    pod-security.kubernetes.io/enforce: restricted
    quorum-operator.io/consortium: banks
    quorum-operator.io/organization: alpha
  name: banks-alpha
---
# Source: quorum-network/templates/network.yaml
apiVersion: v1
kind: Namespace
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    pod-security.kubernetes.io/enforce: restricted
    quorum-operator.io/consortium: banks
    quorum-operator.io/organization: alpha
  name: banks-alpha-tessera
---
# Source: quorum-network/templates/network.yaml
apiVersion: v1
kind: Namespace
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    pod-security.kubernetes.io/enforce: restricted
    quorum-operator.io/consortium: banks
    quorum-operator.io/organization: bravo
  name: banks-bravo
---
# Source: quorum-network/templates/network.yaml
apiVersion: quorum-operator.io/v1alpha1
kind: Consortium
metadata:
  name: banks
spec:
  chainId: 83220
  environment: Development
  genesis:
    create: {}
  organizations:
  - name: acme
    tenant: true
  - name: alpha
    transactionManagers: Namespace
  - name: bravo
  validators:
  - node: validator
    organization: alpha
  - node: validator
    organization: bravo
---
# Source: quorum-network/templates/network.yaml
apiVersion: quorum-operator.io/v1alpha1
kind: HsmSigner
metadata:
  name: signer
  namespace: banks-acme
spec:
  consortiumRef:
    name: banks
  database:
    provision: {}
  environment: Development
  host:
    organization: alpha
  organization: acme
  placement: Deployment
---
# Source: quorum-network/templates/network.yaml
apiVersion: quorum-operator.io/v1alpha1
kind: HsmSigner
metadata:
  name: signer
  namespace: banks-alpha
spec:
  consortiumRef:
    name: banks
  database:
    provision: {}
  environment: Development
  organization: alpha
---
# Source: quorum-network/templates/network.yaml
apiVersion: quorum-operator.io/v1alpha1
kind: HsmSigner
metadata:
  name: signer
  namespace: banks-bravo
spec:
  consortiumRef:
    name: banks
  database:
    provision: {}
  environment: Development
  organization: bravo
---
# Source: quorum-network/templates/network.yaml
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumBackup
metadata:
  name: nightly
  namespace: banks-alpha
spec:
  chainData:
    method: ColdCopy
    nodeRef:
      name: private
  consortiumRef:
    name: banks
  destination:
    volume:
      claimName: backups
  environment: Development
  organization: alpha
  recipients:
  - age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p
  schedule: 0 3 * * *
---
# Source: quorum-network/templates/network.yaml
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumBackup
metadata:
  name: nightly-tessera
  namespace: banks-alpha-tessera
spec:
  consortiumRef:
    name: banks
  destination:
    volume:
      claimName: backups
  environment: Development
  organization: alpha
  recipients:
  - age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p
  schedule: 0 3 * * *
---
# Source: quorum-network/templates/network.yaml
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumNode
metadata:
  name: private
  namespace: banks-alpha
spec:
  consortiumRef:
    name: banks
  environment: Development
  organization: alpha
  role: Member
  signerRef:
    name: signer
  tesseraRef:
    name: tessera
    namespace: banks-alpha-tessera
---
# Source: quorum-network/templates/network.yaml
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumNode
metadata:
  name: public
  namespace: banks-alpha
spec:
  consortiumRef:
    name: banks
  environment: Development
  organization: alpha
  role: Member
  signerRef:
    name: signer
  tenants:
    organizations:
    - acme
---
# Source: quorum-network/templates/network.yaml
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumNode
metadata:
  name: validator
  namespace: banks-alpha
spec:
  consortiumRef:
    name: banks
  environment: Development
  organization: alpha
  role: Validator
  signerRef:
    name: signer
---
# Source: quorum-network/templates/network.yaml
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumNode
metadata:
  name: validator
  namespace: banks-bravo
spec:
  consortiumRef:
    name: banks
  environment: Development
  organization: bravo
  role: Validator
  signerRef:
    name: signer
---
# Source: quorum-network/templates/network.yaml
apiVersion: quorum-operator.io/v1alpha1
kind: TesseraNode
metadata:
  name: tessera
  namespace: banks-alpha-tessera
spec:
  consortiumRef:
    name: banks
  database:
    embedded: {}
  environment: Development
  keys:
  - name: payloads
    secretRef:
      generate: true
      name: tessera-key
  organization: alpha
  segment: Namespace
