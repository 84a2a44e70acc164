# expect: must name exactly one vault: set one of hashicorp, azure and aws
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
        azure: { url: https://a.vault.azure.net, privateKeyId: key, publicKeyId: pub, credentialsSecretRef: { name: a } }
        aws:
          endpoint: https://secretsmanager.eu-central-1.amazonaws.com
          region: eu-central-1
          privateKeyId: key
          publicKeyId: pub
          credentialsSecretRef: { name: b }
  database: { embedded: {} }
