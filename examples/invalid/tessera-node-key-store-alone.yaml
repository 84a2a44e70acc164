# expect: keyStoreRef needs trustStoreRef: without it, Tessera presents no client certificate to the vault
apiVersion: quorum-operator.io/v1alpha1
kind: TesseraNode
metadata:
  name: wrong
  namespace: default
spec:
  consortiumRef: { name: demo }
  organization: alpha
  environment: Development
  keys:
    - name: default
      vault:
        publicKey: BULeR8JyUWhiuuCMU/HLA0Q5pzkYT+cHII3ZKBey3Bo=
        hashicorp:
          url: https://vault.vault.svc:8200
          secretEngine: kv
          secretName: alpha/tessera
          credentialsSecretRef: { name: a }
          keyStoreRef: { name: b, key: client.jks }
  database: { embedded: {} }
