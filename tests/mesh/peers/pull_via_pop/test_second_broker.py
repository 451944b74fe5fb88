"""Clients that name no broker get a warning before a second broker stops them, and are counted afterwards."""

import re

import pytest
from support import gantry, ports

pytestmark = pytest.mark.seconds(120)
WARNING = "names no broker"


@pytest.mark.parametrize(
    ("client", "has_ports", "warns"), [("go", False, True), ("go", True, False), ("java", False, False)]
)
def test_the_proxy_and_doctor_warn_while_there_is_one_broker(new_group, client, has_ports, warns):
    group = new_group()
    first = ports.free(6)
    proxy = group.proxy(*([f"--broker-ports={first}-{first + 3}"] if has_ports else []))
    group.start(client, proxy.address, start="first")
    group.drain(group.send(4))
    gantry.command("send", "-t", group.topic, "-n", proxy.address)
    assert proxy.tail().count(WARNING) == warns
    doctor = group.command("doctor", "--pull-via-pop", group.name, check=False, timeout_s=60)
    assert ("gantry-sidecar/broker-ports" in doctor.stdout) == warns


@pytest.mark.parametrize("convert", [True, False])
def test_the_failures_after_a_second_broker_are_what_the_alert_selects(new_group, client, binary, tmp_path, convert):
    group = new_group()
    second = gantry.Broker(binary, tmp_path / "second", "--name", "broker-b")
    group.callback(second.stop)
    gantry.command("topic", "create", group.topic, "--queues", 2, "-n", second.namesrv)
    config = tmp_path / "proxy.yaml"
    config.write_text(f"clusters: {{a: '{group.server.namesrv}', b: '{second.namesrv}'}}")
    proxy = group.proxy("--config", config, convert=convert)
    group.start(client, proxy.address)
    requests = "(PULL_MESSAGE|QUERY_CONSUMER_OFFSET)"
    failures = re.compile(rf'gantry_proxy_failures_total{{.*request="{requests}",topic="{group.topic}"}} [1-9]')
    group.wait(lambda: failures.search(proxy.get("/metrics")), "counted failures")
