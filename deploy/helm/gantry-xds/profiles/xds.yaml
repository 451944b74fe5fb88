# One cluster, plaintext, two replicas.
nameServers: rocketmq-namesrv.rocketmq:9876
