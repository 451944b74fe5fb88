"""`gantry init` and `gantry doctor -f` on Apache's broker, with stock Java consumers."""

import signal
import types

import pytest
from support import init_groups, java, ports, wire, workers
from support.codes import AUTH_CREATE_ACL, AUTH_CREATE_USER, GET_BROKER_CLUSTER_INFO, GET_ROUTEINFO_BY_TOPIC
from support.init_groups import doctor, spec_of, trigger_of
from support.waiting import eventually


def init(group, **options):
    return group.command("init", "-g", group.name, "--deployment", "worker", "--watch", "1s", **options)


@pytest.mark.parametrize(("mode", "maximum"), [("push", 3), ("lite", 3), ("pop", 10)])
def test_reads_a_stock_consumer(java_server, tmp_path, mode, maximum):
    with workers.Group(java_server, tmp_path, queues=3) as group:
        if mode == "pop":
            java_server.admin(
                "setConsumeMode", "-b", java_server.broker, "-t", group.topic, "-g", group.name, "-m", "POP"
            )
        group.start("java", java_server.namesrv, mode=mode, tag="paid || refunded")
        group.wait(lambda: "the group's subscription" in init(group, check=False).stdout, "subscription")
        # What a POP consumer holds is estimated until its group's retry queue has an offset.
        lag = ("lag", "-t", group.topic, "-g", group.name)
        eventually(lambda: "estimate:" not in group.command(*lag).stdout)
        done = init(group)
        trigger = trigger_of(done)
        assert trigger["topic"] == group.topic and not {"mode", "tagFilter"} & set(trigger)
        assert (spec_of(done)["minReplicaCount"], spec_of(done)["maxReplicaCount"]) == (1, maximum)
        assert trigger["expectedBrokers"] == java_server.broker_name
        code, findings = doctor(tmp_path / "object.yaml", done.stdout)
        assert code == 0 and "warning" not in findings, findings
        filtered = done.stdout + '        tagFilter: "refunded || paid"\n'
        assert "equals the subscription" in doctor(tmp_path / "object.yaml", filtered)[1]
        at_zero = done.stdout.replace("minReplicaCount: 1", "minReplicaCount: 0")
        assert "can skip the first messages" in doctor(tmp_path / "object.yaml", at_zero)[1]


def test_refuses_a_broadcasting_group_and_creates_no_unknown_one(java_server):
    with init_groups.Group(java_server) as group:
        topic = group.topic()
        group.run("send", "-t", topic)
        assert "no consumers and no committed offsets" in group.init("--topic", topic, check=False).stderr
        assert group.name not in group.run("group", "list").stdout
        group.join({topic: "*"}, messageModel="BROADCASTING")
        assert "the group broadcasts" in group.init(check=False).stderr


def test_the_documented_permissions_suffice(java_acl_server, tmp_path):
    with workers.Group(java_acl_server, tmp_path, admin=("rocketmq", "12345678")) as group:
        group.send(5)
        group.command("consume", "-t", group.topic, "-g", group.name, "-c", 5)
        user = f"reader{group.name[-8:]}"
        created = group.request(
            AUTH_CREATE_USER, {"username": user, "password": "secret", "userType": "Normal"}, username=user
        )
        assert created.code == 0, created

        def grant(resource):
            entry = {"resource": resource, "actions": ["Get"], "decision": "Allow"}
            policy = {"subject": f"User:{user}", "policies": [{"entries": [entry]}]}
            assert group.request(AUTH_CREATE_ACL, policy, subject=f"User:{user}").code == 0

        keys = ["--access-key", user, "--secret-key", "secret"]
        manifest, path = init(group).stdout, tmp_path / "object.yaml"
        grant(f"Topic:{group.topic}")
        code, findings = doctor(path, manifest, *keys)
        assert code == 1 and "may read its topics and group" in findings, findings
        grant(f"Group:{group.name}*")
        group.wait(lambda: doctor(path, manifest, *keys)[0] == 0, "permission")
        reader = init_groups.Group(java_acl_server)
        reader.name = group.name
        assert trigger_of(reader.init(*keys)) == trigger_of(init(group))


def test_lists_every_broker_and_refuses_while_one_is_silent(peer, tmp_path):
    namesrv_port, first_port, second_port = ports.free(1), ports.free(4) + 2, ports.free(4) + 2
    server = types.SimpleNamespace(namesrv=f"127.0.0.1:{namesrv_port}", broker=f"127.0.0.1:{first_port}")
    with init_groups.Group(server) as group:
        group.callback(java.cluster(tmp_path / "a", namesrv_port, first_port).kill)
        second = java.broker(tmp_path / "b", second_port, server.namesrv, "brokerName=broker-b")
        group.callback(second.kill)
        wire.wait_until(
            lambda: wire.call(server.namesrv, GET_BROKER_CLUSTER_INFO).body.count(b'"brokerName"') == 2,
            60,
            "both brokers",
        )
        topic = group.topic(queues=3)
        wire.wait_until(
            lambda: b"broker-b" in wire.call(server.namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": topic}).body, 60, "route"
        )
        group.join({topic: "*"})
        done = group.init()
        assert (trigger_of(done)["expectedBrokers"], spec_of(done)["maxReplicaCount"]) == ("broker-a,broker-b", 6)

        second.signal(signal.SIGSTOP)
        refused = group.init(check=False, timeout_s=90)
        assert (refused.returncode, refused.stdout) == (1, "") and "broker-b" in refused.stderr
        code, findings = doctor(tmp_path / "object.yaml", done.stdout)
        assert code == 1 and "failed worker value: the lag is a lower bound: broker-b" in findings, findings
