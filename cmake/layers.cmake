# The architecture as a table. Libraries are linked from it, and tests/architecture checks the includes against it.
#
#   gantry_group(GROUP  groups that it may use...)         src/GROUP, an include root; its folders follow
#   gantry_layer(FOLDER PURE|EDGE  allowed folders...)     PURE: no sockets, threads, clocks or Asio
#   gantry_parts(FOLDER  subfolders...)                    each subfolder may include only those before it

gantry_group(common)
gantry_layer(base PURE)
gantry_layer(yaml PURE base)
gantry_layer(settings PURE base yaml)
gantry_layer(prometheus PURE base)
gantry_layer(net EDGE base)
gantry_layer(http EDGE base prometheus net)
gantry_layer(rpc EDGE base prometheus net http)

gantry_group(protocol common)
gantry_layer(wire PURE base)
gantry_layer(sql92 PURE base wire)
gantry_layer(queueing PURE base wire)
gantry_layer(remoting EDGE base wire net)
gantry_layer(rocketmq EDGE base wire queueing net remoting)
gantry_layer(messaging PURE base wire queueing)
gantry_layer(messaging_server EDGE base wire queueing messaging net remoting rpc)

gantry_group(embedded_broker common protocol)
gantry_layer(store EDGE base wire)
gantry_layer(broker EDGE base wire queueing sql92 net remoting store messaging_server)

gantry_group(failover common protocol)
gantry_layer(replication PURE base)
gantry_layer(raft EDGE base net)
gantry_layer(controller EDGE base settings wire queueing prometheus replication yaml net remoting http raft)
gantry_parts(controller config storage heartbeats raft_log metadata elections forwarding membership status handlers admin
             maintenance)

gantry_group(mesh common protocol)
gantry_layer(pull_via_pop PURE base wire queueing)
gantry_layer(authorization PURE base wire queueing)
gantry_layer(injection PURE base yaml)
gantry_layer(capture EDGE base)
gantry_layer(routing PURE base wire)
gantry_layer(xds PURE base wire routing)
gantry_layer(xds_client PURE base wire routing xds)
gantry_layer(route_config EDGE base wire queueing yaml routing net)
gantry_layer(xds_server EDGE base wire prometheus routing xds route_config net remoting http rpc rocketmq)
gantry_layer(proxy EDGE base settings wire pull_via_pop prometheus queueing routing route_config net remoting http rocketmq yaml
             rpc xds xds_client messaging_server authorization)
gantry_parts(proxy protocol config discovery upstream telemetry filters router downstream admin)

gantry_group(monitoring common protocol)
gantry_layer(backlog PURE base wire sql92 queueing)
gantry_layer(lag EDGE base backlog wire sql92 queueing net rocketmq)
gantry_layer(kafka EDGE base net http backlog)
gantry_parts(kafka model config security client groups reader)
gantry_layer(exporter EDGE base wire prometheus queueing net http backlog lag rocketmq kafka)

gantry_group(autoscaling common protocol monitoring)
gantry_layer(scaling PURE base)
gantry_layer(workload_model PURE base scaling)
gantry_layer(kube PURE base yaml)
gantry_layer(workload EDGE base kube)
gantry_layer(kube_api EDGE base net http kube workload)
gantry_layer(triggers EDGE base wire net scaling workload_model kube backlog)
gantry_layer(scrape EDGE base net http kube prometheus)
gantry_layer(source_rocketmq EDGE base wire queueing net scaling kube backlog lag rocketmq triggers)
gantry_layer(source_prometheus EDGE base net http scaling kube prometheus scrape triggers)
gantry_layer(source_cron EDGE base scaling kube triggers)
gantry_layer(source_kafka EDGE base net http scaling kube backlog kafka triggers scrape exporter)
gantry_layer(autoscaler EDGE base net scaling kube triggers workload)
gantry_layer(metrics_api EDGE base net http scaling kube kube_api backlog triggers scrape)
gantry_layer(scaler EDGE base wire net http rpc kube kube_api metrics_api scaling backlog rocketmq triggers prometheus
             exporter autoscaler workload_model)

gantry_group(simulation common autoscaling)
gantry_layer(timeseries PURE base)
gantry_layer(simulator PURE base scaling workload_model timeseries)
gantry_layer(survey PURE base scaling timeseries simulator)
gantry_layer(policy_file EDGE base yaml scaling simulator kube triggers autoscaler)

gantry_group(app common protocol embedded_broker failover mesh monitoring autoscaling simulation)
gantry_layer(up EDGE base yaml wire net http kube scaling backlog lag rocketmq workload triggers autoscaler broker scrape
             source_rocketmq prometheus)
gantry_layer(init EDGE base yaml wire queueing net rocketmq backlog lag kafka kube kube_api scaling triggers
             autoscaler timeseries simulator)
gantry_layer(doctor EDGE base wire queueing pull_via_pop net http remoting rocketmq controller backlog lag kafka kube
             scaling triggers source_rocketmq source_kafka policy_file init)
gantry_layer(bench EDGE base wire net remoting rocketmq)
gantry_layer(cli EDGE base settings wire pull_via_pop queueing net remoting http kube scaling backlog lag rocketmq workload
             triggers autoscaler broker controller proxy xds_server up scaler bench exporter source_rocketmq
             source_prometheus source_cron kafka source_kafka timeseries simulator policy_file init injection
             capture doctor yaml survey)
