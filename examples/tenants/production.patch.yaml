# Adds the customer of production.yaml to the Consortium. See docs/tenants.md.
- op: add
  path: /spec/organizations/-
  value:
    name: acme
    tenant: true
    jurisdictions: [eu-central-1] # Its pods run only where the node label topology.kubernetes.io/region has such a value.
    privacyPolicy: https://acme.example/privacy
