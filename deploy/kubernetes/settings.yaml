apiVersion: v1
kind: ConfigMap
metadata:
  name: nannyorleans
data:
  # Where the pods of the gateway's controller are: its word counts for who asks. Nobody else reaches the Api (network-policy.yaml).
  NANNY_Api__TrustedProxies: 10.0.0.0/8
