# For an organization that sends private transactions: Tessera, and a member node that uses it. A validator cannot use Tessera.
apiVersion: quorum-operator.io/v1alpha1
kind: TesseraNode
metadata:
  name: ${ORGANIZATION}-tessera
  namespace: ${CONSORTIUM}-${ORGANIZATION}
spec:
  consortiumRef:
    name: ${CONSORTIUM}
  organization: ${ORGANIZATION}
  environment: Production
  image: ${TESSERA_IMAGE}
  # The operator generates this key and stores it encrypted. Only the organization's service token can decrypt it.
  keys:
    - name: payloads
      hsmSealed:
        signerRef:
          name: ${ORGANIZATION}-signer
  database:
    postgres:
      host: ${DATABASE_HOST}
      podLabels: ${DATABASE_POD_LABELS}
      cidrs: ${DATABASE_CIDRS}
      name: ${ORGANIZATION}_tessera
      user: ${ORGANIZATION}_tessera
      caConfigMapRef: { name: database-ca, key: ca.crt }
      # The operator issues a client certificate from the organization's CA, with the user as its common name.
      certificate: {}
    driver:
      image: ${JDBC_DRIVER_IMAGE}
  resources: ${TESSERA_RESOURCES}
---
apiVersion: quorum-operator.io/v1alpha1
kind: QuorumNode
metadata:
  name: ${ORGANIZATION}-member
  namespace: ${CONSORTIUM}-${ORGANIZATION}
spec:
  consortiumRef:
    name: ${CONSORTIUM}
  organization: ${ORGANIZATION}
  environment: Production
  role: Member
  image: ${GOQUORUM_IMAGE}
  tesseraRef:
    name: ${ORGANIZATION}-tessera
  signerRef:
    name: ${ORGANIZATION}-signer
  rpc:
    clients:
      - namespace: ${CLIENT_NAMESPACE}
  resources: ${GETH_RESOURCES}
  storage:
    size: ${CHAIN_VOLUME_SIZE}
