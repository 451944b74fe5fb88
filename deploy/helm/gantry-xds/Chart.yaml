apiVersion: v2
name: gantry-xds
description: An xDS control plane that serves Apache RocketMQ topic routes to proxies on demand
type: application
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.28.0-0"
keywords: [rocketmq, xds, control-plane, service-mesh]
