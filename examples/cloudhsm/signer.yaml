# A Production signer with AWS CloudHSM (Client SDK 5) and Amazon RDS. See docs/hsm-modules.md to create the Secrets and
# CA bundles. This file follows the AWS documentation and was not tested on CloudHSM. Replace the addresses, names and digest.
apiVersion: v1
kind: ConfigMap
metadata:
  name: cloudhsm
  namespace: demo-alpha
data:
  # List at least three HSMs: the library uses a key only when two hold it, and AWS may be replacing one.
  cloudhsm-pkcs11.cfg: |
    {
      "clusters": [
        {
          "type": "hsm1",
          "cluster": {
            "hsm_ca_file": "/opt/cloudhsm/etc/customerCA.crt",
            "servers": [
              { "hostname": "10.0.8.10", "port": 2223, "enable": true },
              { "hostname": "10.0.9.10", "port": 2223, "enable": true },
              { "hostname": "10.0.10.10", "port": 2223, "enable": true }
            ]
          }
        }
      ],
      "logging": {
        "log_type": "file",
        "log_file": "/opt/cloudhsm/run/cloudhsm-pkcs11.log",
        "log_level": "warn",
        "log_interval": "daily"
      }
    }
---
apiVersion: quorum-operator.io/v1alpha1
kind: HsmSigner
metadata:
  name: alpha-signer
  namespace: demo-alpha
  annotations:
    # Remove this once `kubectl quorum signer check` passes.
    quorum-operator.io/hold-keys: "true"
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Production
  placement: Deployment
  module:
    image: registry.example/cloudhsm-pkcs11:5@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
    path: /opt/cloudhsm/lib/libcloudhsm_pkcs11.so
    config:
      mountPath: /opt/cloudhsm/etc
      configMapRef: { name: cloudhsm }
      secretRef: { name: cloudhsm-tls } # customerCA.crt
    writablePaths: [/opt/cloudhsm/run]
    # List the cluster's subnets, because AWS replaces a failed HSM with one at another address.
    egress:
      - { cidr: 10.0.8.0/24, ports: [2223, 2224, 2225] }
      - { cidr: 10.0.9.0/24, ports: [2223, 2224, 2225] }
      - { cidr: 10.0.10.0/24, ports: [2223, 2224, 2225] }
  token:
    # One token with two crypto users. The check prints the label that your cluster has.
    label: hsm1
    service: { label: hsm1 }
    pinSecretRef: { name: alpha-signer-pin } # account-pin and service-pin, each user:password
  keys: [{ name: default }]
  database:
    postgres:
      host: signer.abcdefghijkl.eu-central-1.rds.amazonaws.com
      name: signer
      user: signer
      passwordSecretRef: { name: alpha-signer-credentials, key: password }
      caConfigMapRef: { name: rds-ca, key: ca.crt }
      cidrs: [10.0.16.0/23]
  issuers:
    - issuer: https://login.alpha.example
      jwksConfigMapRef: { name: users-jwks, key: jwks.json }
  policyDefault: Deny
  policies:
    - name: payments
      roles: [payer]
      maxValuePerTransaction: "10000000000000000" # Wei. Both limit the cost of gas, where it has a price.
      maxValuePerDay: "1000000000000000000"
      tokens:
        # Replace both addresses. Amounts are in base units.
        - address: "0xe7f1725E7734CE288F8367e1Bb143E90bb3F0512"
          recipients: ["0x5FbDB2315678afecb367f032d93F642f64180aa3"]
          refuseRecipients: [TokenContract, ZeroAddress, OwnAccount]
          maxPerTransaction: "100000"
          maxPerDay: "5000000"
          maxPerUserAndDay: "500000"
          approval: { above: "0", count: 2, roles: [approver] } # To exempt small payments, see docs/policies.md.
  rpc:
    clients: [{ namespace: payments }]
