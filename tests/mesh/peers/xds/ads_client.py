"""An ADS client made of gRPC's own library and Envoy's messages. Like the proxy, it follows routes to endpoints."""

import functools
import queue
import subprocess
import tempfile
import threading

import grpc
from control_plane import wait_until
from envoy.config.cluster.v3.cluster_pb2 import Cluster
from envoy.config.endpoint.v3.endpoint_pb2 import ClusterLoadAssignment
from envoy.service.discovery.v3 import ads_pb2_grpc, discovery_pb2
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory
from support import gantry

ROUTE = "type.googleapis.com/envoy.extensions.filters.network.rocketmq_proxy.v3.RouteConfiguration"
CLUSTER = "type.googleapis.com/envoy.config.cluster.v3.Cluster"
ENDPOINTS = "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment"
SUBSETS = sorted((gantry.ROOT / "proto").glob("xds_*.proto"))


def pool_of(descriptor_set):
    pool = descriptor_pool.DescriptorPool()
    for file in descriptor_pb2.FileDescriptorSet.FromString(descriptor_set).file:
        pool.Add(file)
    return pool


@functools.cache
def our_descriptors():
    with tempfile.NamedTemporaryFile() as output:
        subprocess.run(["protoc", "-I", SUBSETS[0].parent, "-o", output.name, *SUBSETS], check=True)
        return pool_of(output.read())


def decode(resource):
    """(name, message). Envoy's Python package lacks the RocketMQ route, so that one uses our subset."""
    route = message_factory.GetMessageClass(our_descriptors().FindMessageTypeByName("gantry.xds.pb.RouteConfiguration"))
    message = {ROUTE: route, CLUSTER: Cluster, ENDPOINTS: ClusterLoadAssignment}[resource.type_url]()
    message.ParseFromString(resource.value)
    return message.cluster_name if resource.type_url == ENDPOINTS else message.name, message


class AdsClient:
    def __init__(self, address, protocol="delta", credentials=None, node="test"):
        self.delta = protocol == "delta"
        self.resources = {ROUTE: {}, CLUSTER: {}, ENDPOINTS: {}}  # None for one that is reported missing
        self.versions = {}
        self.updates = []  # the type of each response
        self.reject = None  # the text of a NACK for every response
        self.status = None
        self._node = node
        self._names = {kind: set() for kind in self.resources}
        self._lock = threading.RLock()
        self._requests = queue.SimpleQueue()
        options = [("grpc.enable_http_proxy", 0)]
        if credentials:
            self._channel = grpc.secure_channel(address, credentials, options)
        else:
            self._channel = grpc.insecure_channel(address, options)
        stub = ads_pb2_grpc.AggregatedDiscoveryServiceStub(self._channel)
        method = stub.DeltaAggregatedResources if self.delta else stub.StreamAggregatedResources
        self._stream = method(iter(self._requests.get, None))
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self._stream.cancel()
        self._requests.put(None)
        self._reader.join()
        self._channel.close()

    def subscribe(self, kind, *names, **fields):
        with self._lock:
            self._names[kind].update(names)
            fields |= {"type_url": kind, "node": {"id": self._node}}
            if self.delta:
                self._requests.put(discovery_pb2.DeltaDiscoveryRequest(resource_names_subscribe=names, **fields))
            else:
                self._requests.put(discovery_pb2.DiscoveryRequest(resource_names=self._names[kind], **fields))

    def _read(self):
        try:
            for response in self._stream:
                with self._lock:
                    self._apply(response)
        except grpc.RpcError:
            pass
        self.status = self._stream.code()

    def _apply(self, response):
        kind = response.type_url
        self.updates.append(kind)
        self.versions[kind] = response.system_version_info if self.delta else response.version_info
        received = dict(decode(one.resource if self.delta else one) for one in response.resources)
        # In state of the world, a response removes only clusters that were received before. The server may have
        # written it before it saw the request for another one.
        removed = response.removed_resources if self.delta else self.resources[kind] if kind == CLUSTER else []
        self.resources[kind] |= dict.fromkeys(removed) | received
        self.subscribe(kind, response_nonce=response.nonce, error_detail=self.reject and {"message": self.reject})
        if kind == ROUTE:
            self._follow(CLUSTER, {route.route.cluster for one in received.values() for route in one.routes})
        elif kind == CLUSTER:
            self._follow(ENDPOINTS, set(received))

    def _follow(self, kind, names):
        if new := names - self._names[kind]:
            self.subscribe(kind, *new)

    def cluster_of(self, topic, route=0):
        return self.resources[CLUSTER][self.resources[ROUTE][topic].routes[route].route.cluster]

    def endpoints(self, topic, route=0):
        """Each endpoint's metadata, address and locality weight. Empty if the topic is missing, None if unknown."""
        try:
            with self._lock:
                configuration = self.resources[ROUTE][topic]
                if configuration is None or not configuration.routes:
                    return []
                assignment = self.resources[ENDPOINTS][self.cluster_of(topic, route).name]
        except LookupError:
            return None
        return [
            dict(one.metadata.filter_metadata["envoy.filters.network.rocketmq_proxy"])
            | {"address": f"{address.address}:{address.port_value}", "weight": locality.load_balancing_weight.value}
            for locality in assignment.endpoints
            for one in locality.lb_endpoints
            for address in [one.endpoint.address.socket_address]
        ]

    def expect(self, topic, field, values, route=0):
        """Subscribes if necessary, and waits until the topic's endpoints have these values."""

        def current():
            endpoints = self.endpoints(topic, route)
            return endpoints and [endpoint[field] for endpoint in endpoints]

        self._follow(ROUTE, {topic})
        try:
            wait_until(lambda: current() == values)
        except AssertionError:
            raise AssertionError(f"{field} of {topic}: expected {values}, got {current()}") from None
