# baton without helm: docs/operations/kubernetes.md. First push the image, and write its name here; then
#
#   kubectl apply -k deploy/kubernetes
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: baton
resources:
  - namespace.yaml
  - baton.yaml
images:
  - name: localhost/baton
    newName: localhost/baton
    newTag: 1.3.0
