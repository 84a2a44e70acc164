# Lets the service accounts of this folder read the events of bravo-signer. They cannot sign. See docs/webhooks.md.
#
#   kubectl patch hsmsigner bravo-signer -n demo-bravo --type json --patch-file examples/webhooks/signer-patch.yaml
#
# If spec.issuers already has the cluster's issuer, add the grant to that entry instead.
- op: add
  path: /spec/issuers/-
  value:
    # Differs between clusters: kubectl get --raw /.well-known/openid-configuration | jq -r .issuer
    issuer: https://kubernetes.default.svc.cluster.local
    kubernetes: {}
    grants:
      - subjects: ["system:serviceaccount:quorum-clients:webhooks", "system:serviceaccount:quorum-clients:webhooks-chat"]
        scopes: ["signer:payments:read"]
