# kubectl apply -k deploy/rocketmq installs cluster.yaml with the recommended broker.conf.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: rocketmq
resources: [cluster.yaml]
configMapGenerator:
  - {name: rocketmq-broker, files: [broker.conf]}
images:
  - {name: rocketmq-with-gantry, newName: registry.example.com/rocketmq-with-gantry, newTag: "5.5.1"}
