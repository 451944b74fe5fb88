"""Where the scaler, and the commands in its pod, send named RocketMQ credentials."""

import json
import select
import socket

import pytest
from support import gantry
from support.scaler_calls import Scaler

KEYS = ("the-access-key", "the-secret-key")


@pytest.fixture(scope="module")
def namesrv(binary, tmp_path_factory):
    broker = gantry.Broker(binary, tmp_path_factory.mktemp("broker"), "--user", ":".join(KEYS), credentials=KEYS)
    try:
        flags = ["-n", broker.namesrv, "--access-key", KEYS[0], "--secret-key", KEYS[1]]
        gantry.command("topic", "create", "t", *flags)
        gantry.command("send", "-t", "t", "-c", 7, *flags)
        yield broker.namesrv
    finally:
        broker.stop()


@pytest.mark.parametrize("listed_in", [None, "nameServers", "allowedAddresses"])
def test_keys_reach_only_a_listed_server(namesrv, tmp_path, monkeypatch, listed_in):
    named = {"accessKey": KEYS[0], "secretKey": KEYS[1]}
    config = {"credentials": {"clusters": {"orders": named}}}
    if listed_in == "nameServers":
        named[listed_in] = [namesrv]
    elif listed_in:
        config["sources"] = {"rocketmq": {listed_in: [namesrv]}}
    (tmp_path / "scaler.yaml").write_text(json.dumps(config))
    trigger = {"topic": "t", "consumerGroup": "g", "credentials": "orders", "offsetResetPolicy": "earliest"}

    with Scaler("--config", tmp_path / "scaler.yaml") as scaler, socket.create_server(("127.0.0.1", 0)) as other:
        own = scaler.value("workers", trigger | {"nameServers": namesrv})
        assert own == 7 if listed_in else "must list the `nameServers`" in own

        address = f"127.0.0.1:{other.getsockname()[1]}"
        assert (address if listed_in else "`nameServers`") in scaler.value(
            "workers", trigger | {"nameServers": address}
        )
        monkeypatch.setenv("GANTRY_SCALER_CONFIG", str(tmp_path / "scaler.yaml"))
        init = ["init", "-n", address, "-g", "g", "--deployment", "a", "--watch", "0s", "--credentials", "orders"]
        assert "credentials: orders" in gantry.command(*init, check=False).stderr
        assert select.select([other], [], [], 0)[0] == [], "the other server got a connection"
