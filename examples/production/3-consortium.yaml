# The network: its genesis, validators and organizations. Each organization's namespace is <consortium>-<organization>.
apiVersion: quorum-operator.io/v1alpha1
kind: Consortium
metadata:
  name: ${CONSORTIUM}
spec:
  environment: Production
  chainId: ${CHAIN_ID}
  # Immutable. Add initial balances (alloc) now if you need any.
  genesis:
    create:
      privacy: true
  # Four validators tolerate the loss of one, so no organization may run two of them.
  validators:
    - { organization: alpha, node: alpha-validator }
    - { organization: bravo, node: bravo-validator }
    - { organization: charlie, node: charlie-validator }
    - { organization: delta, node: delta-validator }
  organizations:
    - name: alpha
      namespace: ${CONSORTIUM}-alpha
      jurisdictions: ${REGIONS}
      sla:
        availability: "${SLA_AVAILABILITY}"
      privacyPolicy: ${ALPHA_PRIVACY_POLICY}
    - name: bravo
      namespace: ${CONSORTIUM}-bravo
      jurisdictions: ${REGIONS}
      sla:
        availability: "${SLA_AVAILABILITY}"
      privacyPolicy: ${BRAVO_PRIVACY_POLICY}
    - name: charlie
      namespace: ${CONSORTIUM}-charlie
      jurisdictions: ${REGIONS}
      sla:
        availability: "${SLA_AVAILABILITY}"
      privacyPolicy: ${CHARLIE_PRIVACY_POLICY}
    - name: delta
      namespace: ${CONSORTIUM}-delta
      jurisdictions: ${REGIONS}
      sla:
        availability: "${SLA_AVAILABILITY}"
      privacyPolicy: ${DELTA_PRIVACY_POLICY}
