# A cluster for `npm run test:kubernetes`: kind create cluster --config test/deployment/kubernetes/cluster/kind.yaml
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
name: quorate
nodes:
  - role: control-plane
  - { role: worker, labels: { topology.kubernetes.io/zone: zone1 } }
  - { role: worker, labels: { topology.kubernetes.io/zone: zone2 } }
  - { role: worker, labels: { topology.kubernetes.io/zone: zone3 } }
