"""The RocketMQ and Prometheus sources with many sets of credentials. The Kafka suite has its own such tests."""

import itertools
import pathlib
import re
import ssl

import pytest
from harness.certificates import Authority
from support import ports
from support.scaler_calls import Scaler
from support.usage import peak_memory_bytes

USERS_MAX = 2_000


def lag_of_user(scaler, address, number):
    trigger = {"nameServers": address, "topic": "orders", "consumerGroup": "billing", "secretKeyFromEnv": "secret"}
    return scaler.value(f"app-{number}", trigger | {"accessKeyFromEnv": f"key-{number}"})


def anonymous_memory_mib(pid):
    return int(re.search(r"RssAnon:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1]) / 1024


@pytest.mark.parametrize(("limit_mib", "at_least"), [(256, USERS_MAX), (64, 600), (1, 1)])
def test_rocketmq_users_follow_the_memory_limit(
    spawn_gantry, gantry, eventually, monkeypatch, tmp_path, limit_mib, at_least
):
    log = spawn_gantry("broker", "--namesrv-listen=127.0.0.1:0", "--listen=127.0.0.1:0", f"--data={tmp_path / 'data'}")
    address = eventually(lambda: re.search(r"127\.0\.0\.1:\d+", log.read_text()))[0]
    assert gantry("topic", "create", "orders", f"--namesrv={address}").returncode == 0
    assert gantry("send", "--topic=orders", "--count=3", f"--namesrv={address}").returncode == 0
    monkeypatch.setenv("GANTRY_MEMORY_LIMIT_MIB", str(limit_mib))
    with Scaler() as scaler:
        served = next(number for number in itertools.count() if lag_of_user(scaler, address, number) != 3)
        assert served >= at_least
        advice = f"raise the scaler's GANTRY_MEMORY_LIMIT_MIB, which is {limit_mib} MiB"
        assert ("install a second scaler" if at_least == USERS_MAX else advice) in lag_of_user(scaler, address, served)
        assert served == 1 or anonymous_memory_mib(scaler.process.pid) < 0.75 * limit_mib
        assert lag_of_user(scaler, address, 0) == 3


@pytest.mark.parametrize("limit_mib", [256, 270])
def test_rocketmq_users_that_have_not_connected_count_with_their_largest_size(monkeypatch, limit_mib):
    monkeypatch.setenv("GANTRY_MEMORY_LIMIT_MIB", str(limit_mib))
    address = ports.free_address()
    with Scaler() as scaler:
        refused = [number for number in range(limit_mib + 1) if "no room" in lag_of_user(scaler, address, number)]
        assert refused == [limit_mib]


def test_prometheus_users_share_the_systems_certificates(secured_prometheus, certificate, monkeypatch, tmp_path):
    system = tmp_path / "system.pem"
    system.write_text(pathlib.Path(ssl.get_default_verify_paths().cafile).read_text())
    monkeypatch.setenv("SSL_CERT_FILE", str(system))
    trigger = secured_prometheus.trigger("7", authModes="tls,basic", username="reader", passwordFromEnv="hunter2")
    with Scaler() as scaler:

        def value(number, **options):
            identity = {
                "cert": f"User {number}\n{certificate.cert.read_text()}",
                "keyFromEnv": certificate.key.read_text(),
            }
            return scaler.value(f"app-{number}", trigger | identity | options, "value")

        assert value(0, ca=certificate.cert.read_text()) == 7
        assert "certificate" in value(1)
        system.write_text(system.read_text() + certificate.cert.read_text())
        assert value(2, ca=Authority(tmp_path, "other").certificate.read_text()) == 7
        before = peak_memory_bytes(scaler.process.pid)
        assert {value(number) for number in range(3, 103)} == {7}
        assert peak_memory_bytes(scaler.process.pid) - before < 20 << 20
