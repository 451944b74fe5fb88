"""rocketmq-rust's controller and proxy, for benchmarks. A variable names each binary; nothing here builds them."""

import json
import os

from . import ports, wire
from .codes import GET_ROUTEINFO_BY_TOPIC
from .process import Process

CONTROLLER = os.environ.get("ROCKETMQ_RUST_CONTROLLER")
PROXY = os.environ.get("ROCKETMQ_RUST_PROXY")
CONTROLLER_READY = "Controller started successfully"


def controller_arguments(directory, number, addresses):
    """Each node's Raft port is its client port plus the number of nodes."""
    directory.mkdir(parents=True, exist_ok=True)
    raft = [f"{host}:{int(port) + len(addresses)}" for host, port in (address.split(":") for address in addresses)]
    config = {"rocketmqHome": str(directory), "storagePath": str(directory / "store"), "nodeId": number + 1}
    config |= {"configStorePath": str(directory / "controller.properties"), "listenAddr": addresses[number]}
    for key, peers in ("raftPeers", raft), ("controllerPeers", addresses):
        config[key] = [{"id": n, "addr": address} for n, address in enumerate(peers, 1)]
    (directory / "controller.json").write_text(json.dumps(config))
    return ["-c", directory / "controller.json"]


def controller_environment(directory):
    return {"HOME": str(directory), "ROCKETMQ_CONTROLLER_AUTO_INITIALIZE_CLUSTER": "true"}


def proxy(directory, namesrv):
    """The running process, with the attributes `address` for remoting and `endpoint` for gRPC without TLS."""
    directory.mkdir(parents=True, exist_ok=True)
    port = ports.free(2)
    address, endpoint = f"127.0.0.1:{port}", f"127.0.0.1:{port + 1}"
    listen = ["--enableRemoting", "--remotingListenAddr", address, "--grpcListenAddr", endpoint]
    command = ["env", "-C", directory, PROXY, "--mode", "cluster", "--namesrvAddr", namesrv, *listen]
    process = Process(command, env={"HOME": str(directory)})
    process.address, process.endpoint = address, endpoint
    try:
        wire.wait_until(
            lambda: wire.call(address, GET_ROUTEINFO_BY_TOPIC, {"topic": "TBW102"}), 60, "rocketmq-rust's proxy"
        )
    except AssertionError as error:
        process.kill()
        raise AssertionError(f"{error}: {process.tail()}") from None
    return process
