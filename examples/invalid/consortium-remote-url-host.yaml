# expect: remote.tesseraUrls[0] in body should match
apiVersion: quorum-operator.io/v1alpha1
kind: Consortium
metadata:
  name: wrong
spec:
  environment: Development
  chainId: 83210
  genesis:
    create: {}
  validators:
    - { organization: alpha, node: one }
  organizations:
    - { name: alpha }
    - name: bravo
      hosted: false
      remote:
        tesseraUrls: ['https://<host>:9000/']
