apiVersion: v2
name: gantry-controller
description: Masters for Apache RocketMQ's broker replica sets, in place of its controller
type: application
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.28.0-0"
keywords: [rocketmq, controller, raft, high-availability]
