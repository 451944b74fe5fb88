apiVersion: v2
name: gantry-sidecar
description: Admission policies that add the Gantry proxy to labelled pods as a sidecar
type: application
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.36.0-0"
keywords: [rocketmq, proxy, sidecar, service-mesh]
