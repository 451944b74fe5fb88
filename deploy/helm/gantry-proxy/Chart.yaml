apiVersion: v2
name: gantry-proxy
description: One address for the clients of Apache RocketMQ clusters, with routes between them
type: application
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.28.0-0"
keywords: [rocketmq, proxy, routing, service-mesh]
