# expect: privateKeyVersion and publicKeyVersion must be set together, or both omitted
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
        azure:
          url: https://a.vault.azure.net
          privateKeyId: key
          privateKeyVersion: 0123456789abcdef0123456789abcdef
          publicKeyId: pub
          credentialsSecretRef: { name: a }
  database: { embedded: {} }
