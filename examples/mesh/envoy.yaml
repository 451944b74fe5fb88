# Envoy as a client of `gantry xds`: port 20911 leads to the current master of broker-a.
node: {id: envoy, cluster: rocketmq}
admin:
  address:
    socket_address: {address: 127.0.0.1, port_value: 19901}
dynamic_resources:
  ads_config:
    api_type: DELTA_GRPC  # or GRPC, for state of the world
    grpc_services:
      - envoy_grpc: {cluster_name: gantry-xds}
  cds_config: {ads: {}}
static_resources:
  listeners:
    - address:
        socket_address: {address: 127.0.0.1, port_value: 20911}
      filter_chains:
        - filters:
            - name: envoy.filters.network.tcp_proxy
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy
                stat_prefix: broker-a
                cluster: broker/broker-a
  clusters:
    - name: gantry-xds
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          "@type": type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
          explicit_http_config: {http2_protocol_options: {}}
      load_assignment:
        cluster_name: gantry-xds
        endpoints:
          - lb_endpoints:
              - endpoint:
                  address:
                    socket_address: {address: 127.0.0.1, port_value: 18000}
