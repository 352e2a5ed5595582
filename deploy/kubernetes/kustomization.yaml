# kubectl apply -k deploy/kubernetes, after the secret (secret.example.yaml says how) and with your own registry, host name and networks.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: nannyorleans
resources:
  - namespace.yaml
  - settings.yaml
  - api.yaml
  - network-policy.yaml
  - gateway.yaml
# The release image: load nannyorleans_VERSION_image.tar, and push it to your registry.
images:
  - name: nannyorleans
    newName: registry.example.com/nannyorleans
    newTag: "0.1.0"
