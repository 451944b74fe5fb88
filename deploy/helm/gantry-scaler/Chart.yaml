apiVersion: v2
name: gantry-scaler
description: Scales consumers of Apache RocketMQ with their lag, for KEDA or for the HPA alone
type: application
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.28.0-0"
keywords: [rocketmq, keda, autoscaling, external-scaler]
