"""A proxy that starts with a new target gives consumers no lead. Apache's broker then decides where they begin."""

import contextlib
import pathlib

import pytest
from support import gantry, java, ports, servers
from support.process import Process
from support.wire import wait_for_broker

pytestmark = [pytest.mark.long, pytest.mark.seconds(300)]
MESSAGES = 100


def test_a_group_reads_what_a_new_cluster_got_before_the_group_knew_it(driver: java.Driver, tmp_path: pathlib.Path):
    with contextlib.ExitStack() as stack:
        blue, green = (
            stack.enter_context(servers.java_running(driver, tmp_path / name, f"brokerName={name}"))
            for name in ("blue", "green")
        )
        for cluster in (blue, green):
            gantry.command("topic", "create", "orders", "--queues=4", "--namesrv", cluster.namesrv)

        def write_routes(name: str, targets: str) -> pathlib.Path:
            clusters = f"{{blue: '{blue.namesrv}', green: '{green.namesrv}'}}"
            (tmp_path / name).write_text(f"{{clusters: {clusters}, routes: [{{name: all, to: [{targets}]}}]}}")
            return tmp_path / name

        def start_proxy(routes: pathlib.Path) -> str:
            address = ports.free_address()
            stack.callback(Process([gantry.path(), "proxy", "--config", routes, "--listen", address]).kill)
            wait_for_broker(address)
            return address

        moved = "{cluster: blue, weight: 0}, {cluster: green, weight: 1}"
        old = start_proxy(write_routes("old.yaml", "{cluster: blue}"))
        options = {"topic": "orders", "group": "billing", "mode": "push", "from": "last", "timeout_s": 120}
        consumer = driver.start("consume", namesrv=old, n=MESSAGES, **options).started()

        sent = driver.run("send", namesrv=start_proxy(write_routes("new.yaml", moved)), topic="orders", n=MESSAGES)
        assert {message["broker"] for message in sent["sent"]} == {"green"}
        assert consumer.deliveries == 0
        write_routes("old.yaml", moved)
        assert consumer.result()["unique"] == MESSAGES
