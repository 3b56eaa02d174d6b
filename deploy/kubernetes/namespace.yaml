# Kubernetes lets nothing in here that isn't as confined as baton is.
apiVersion: v1
kind: Namespace
metadata:
  name: baton
  labels:
    pod-security.kubernetes.io/enforce: restricted
