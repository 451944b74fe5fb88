"""A POP consumer's messages count as lag on an Apache broker, which has committed their offsets."""

import json

import pytest


@pytest.mark.parametrize("broker", ["apache"])
@pytest.mark.parametrize("client", ["java"])
@pytest.mark.parametrize("mode", ["push", "pop"], ids=["converted", "native"])
@pytest.mark.seconds(150)
def test_messages_in_progress_are_lag(new_group, client, mode):
    group = new_group()
    if mode == "pop":
        group.request(401, {"topic": group.topic, "consumerGroup": group.name, "mode": "POP"})
    group.send(6)
    group.start(client, group.proxy().address if mode == "push" else group.server.namesrv, mode=mode, work_ms=600_000)

    def is_counted():
        reading = json.loads(group.command("lag", "--topic", group.topic, "--group", group.name, "-o", "json").stdout)
        return (reading["mode"], reading["lag"], reading["in_flight"]) == ("pop", 6, 6)

    group.wait(lambda: group.committed() == 6, "the POP of all messages")
    group.wait(is_counted, "lag of 6")
