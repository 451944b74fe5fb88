"""A drained Apache broker is stopped under the unedited output of `gantry init`, with stock Java consumers."""

import contextlib
import subprocess
import time
import uuid
from collections.abc import Iterator
from pathlib import Path

import pytest
from harness.control_plane import ControlPlane
from harness.daemon import wait_until
from harness.kubelet import Kubelet
from harness.names import Names
from harness.scaler import Scaler
from harness.workloads import Deployment, Recorder
from support import gantry, init_groups, java, ports, wire
from support.codes import GET_BROKER_CLUSTER_INFO, GET_ROUTEINFO_BY_TOPIC, UPDATE_AND_CREATE_TOPIC
from test_three_commands import java_environment, java_workers

pytestmark = [pytest.mark.long, pytest.mark.seconds(1500)]
BROKERS = {"retired": ["broker-a", "broker-b"], "twin": ["broker-a"], "crashed": ["broker-a", "broker-b"]}


def set_topic(broker: str, topic: str, permission: int = 6) -> None:
    fields = {"topic": topic, "defaultTopic": "TBW102", "topicFilterType": "SINGLE_TAG", "order": "false"}
    fields |= {"readQueueNums": "1", "writeQueueNums": "1", "perm": str(permission)}
    assert wire.call(broker, UPDATE_AND_CREATE_TOPIC, fields, timeout_s=60).code == 0


@pytest.mark.usefixtures("keda")
def test_idle_workloads_reach_zero_unless_the_broker_may_hide_a_backlog(
    plane: ControlPlane, binary: Path, names: Names, service_names: Iterator[tuple[str, str]], tmp_path: Path
):
    assert java.setup() is None
    namespace = plane.namespace(f"retire-{uuid.uuid4().hex[:8]}", runs_pods=True)
    namesrv_port, port_a, port_b = ports.free(1), ports.free(4) + 2, ports.free(4) + 2
    namesrv = f"127.0.0.1:{namesrv_port}"
    addresses = {"broker-a": f"127.0.0.1:{port_a}", "broker-b": f"127.0.0.1:{port_b}"}

    def run(*arguments: object) -> subprocess.CompletedProcess:
        return gantry.command(*arguments, "--namesrv", namesrv, timeout_s=120)

    def count_listed(code: int, **fields: str) -> int:
        return wire.call(namesrv, code, fields).body.count(b'"brokerAddrs"')

    def handled(name: str) -> int:
        lines = (line for log in tmp_path.glob(f"{name}-*.log") for line in log.read_text().splitlines())
        return len({line.split()[3] for line in lines if line.startswith("event done ")})

    def explain(name: str) -> str:
        return "\n".join(str(one) for one in scaler.page()["triggers"] if one["name"] == name)

    with contextlib.ExitStack() as stack:
        stack.callback(java.cluster(tmp_path / "a", namesrv_port, port_a).kill)
        second = java.broker(tmp_path / "b", port_b, namesrv, "brokerName=broker-b")
        stack.callback(second.kill)
        wait_until(lambda: count_listed(GET_BROKER_CLUSTER_INFO) == 2, 180, "both brokers")
        scaler = Scaler(binary, tmp_path, names, *next(service_names), kubeconfig=plane.kubeconfig).start()
        stack.callback(scaler.kill)
        stack.callback(plane.api.kubectl, "delete", "namespace", namespace, "--wait=false")
        stack.callback(Kubelet(plane, namespace, tmp_path, env=java_environment()).stop)

        for name, brokers in BROKERS.items():
            for broker in brokers:
                set_topic(addresses[broker], name)
            wait_until(lambda n=name: count_listed(GET_ROUTEINFO_BY_TOPIC, topic=n) == len(BROKERS[n]), 60, "route")
            pods = java_workers(name, tmp_path / "home", namesrv=namesrv, topic=name, group=name, start="first")
            plane.api.apply(pods, namespace)
            run("send", "-t", name, "-c", 20, "--key", "first-{n}")
        recorders = {name: Recorder(plane, namespace, name) for name in BROKERS}
        for name, brokers in BROKERS.items():
            wait_until(lambda name=name: handled(name) == 20, 300, "running consumer", every_s=0.5)
            done = run("init", "-g", name, "--deployment", name, "--watch", "2s", "--scaler-address", scaler.address)
            assert init_groups.trigger_of(done)["expectedBrokers"] == ",".join(brokers)
            assert init_groups.spec_of(done)["minReplicaCount"] == 0
            plane.api.apply(done.stdout, namespace)

        set_topic(addresses["broker-b"], "retired", permission=4)
        time.sleep(70)  # The manual's minute, in which producers and the scaler see the new route.
        second.stop()
        wait_until(lambda: count_listed(GET_BROKER_CLUSTER_INFO) == 1, 180, "the broker's departure")
        for name in BROKERS:
            run("send", "-t", name, "-c", 200, "--key", "burst-{n}")
        for name in BROKERS:
            wait_until(lambda name=name: handled(name) == 220, 300, "end of the burst", every_s=0.5)
        idle_at = time.monotonic()

        recorders["twin"].wait_for(0, 600)
        recorders["retired"].wait_for(0, 300)
        print({name: round(recorders[name].first_at(0) - idle_at) for name in ("twin", "retired")}, "s until zero")
        assert min(recorders["crashed"].replicas()) == 1
        assert "retired.brokers" in explain("retired") and "retired.brokers" in explain("crashed")

        scaler.stop()
        scaler.configure({"retired": {"brokers": ["broker-b"]}})
        scaler.start()
        Deployment(plane, namespace, "crashed", exists=True).wait_for(0, 600)
        run("send", "-t", "retired", "-c", 1, "--key", "last-{n}")
        wait_until(lambda: handled("retired") == 221, 180, "a start from zero", every_s=0.5)
        print({name: recorder.stop() for name, recorder in recorders.items()})
