# One member and its signer on a network that others run, in Development. See docs/join-network.md.
#
# Replace chainId and the bridge node's enode, then:
#
#   kubectl apply -f examples/lone-member.yaml
#   kubectl create configmap network-genesis -n partner-acme --from-file=genesis.json
#   kubectl create configmap users-jwks -n partner-acme --from-file=jwks.json
apiVersion: v1
kind: Namespace
metadata:
  name: partner-acme
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    quorum-operator.io/consortium: partner
    quorum-operator.io/organization: acme
---
apiVersion: quorum-operator.io/v1alpha1
kind: Consortium
metadata:
  name: partner
spec:
  environment: Development
  chainId: 4242
  genesis:
    import:
      configMapRef: { namespace: partner-acme, name: network-genesis }
  # Without validators, the operator accepts any validator set that the chain has.
  organizations:
    - name: acme
    - name: network
      hosted: false
      remote:
        enodes:
          - enode://1ceec546cfc6e7b9016f31dde6c45fad72c32469cbcc3dd37d2185be2c9826611c90a26ca66fec41d17d735d00112ae5f2560b45bb1406db8ba98e7be692047c@198.51.100.1:30303
---
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumNode
metadata:
  name: member
  namespace: partner-acme
spec:
  consortiumRef: { name: partner }
  organization: acme
  environment: Development
  role: Member
  signerRef: { name: signer }
  rpc:
    clients:
      - namespace: quorum-clients
---
apiVersion: quorum-operator.io/v1alpha1
kind: HsmSigner
metadata:
  name: signer
  namespace: partner-acme
spec:
  consortiumRef: { name: partner }
  organization: acme
  environment: Development
  issuers:
    - issuer: https://login.acme.example
      jwksConfigMapRef: { name: users-jwks, key: jwks.json }
  database:
    provision: {}
