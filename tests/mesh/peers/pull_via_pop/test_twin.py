"""A converted group beside an unconverted twin, with clients and events that a seed draws.

SEEDS=7 repeats one run, and SEEDS=1-20 runs more.
"""

import os
import random
import time

import pytest
from support import servers
from support.rolling_proxies import RollingProxies

pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]
FIRST, _, LAST = os.environ.get("SEEDS", "1-4").partition("-")
UNORDERED = [("java", "push"), ("java", "lite"), ("go", "push"), ("go", "pull")]
ORDERLY = [("java", "orderly"), ("go", "orderly")]
QUEUES = 4


@pytest.fixture(scope="module")
def newest_server(tmp_path_factory):
    with servers.java_running(None, tmp_path_factory.mktemp("newest"), version="5.5.1") as server:
        yield server


def switch_off_and_on(group, count, name, is_orderly):
    """A switch is refused while consumers that read no retry topic have redeliveries waiting."""
    arguments = ("group", "switch", group.name, "--to", "pull")
    refused = group.command(*arguments, check=False, timeout_s=180)
    assert refused.returncode == 0 or "only through POP" in refused.stderr, refused.stderr
    started = len(group.history.of("start"))
    group.send(count, f"{name}pull", ordered=is_orderly)
    group.wait(lambda: len(group.history.of("start")) > started, "delivery", 120)
    group.switch("pop")


@pytest.mark.parametrize("seed", range(int(FIRST), int(LAST or FIRST) + 1))
@pytest.mark.parametrize("kind", ["embedded", "newest"])
def test_a_converted_group_gets_what_its_twin_gets(request, new_group, kind, seed):
    """Odd seeds have only planned events. Every second pair of seeds is orderly."""
    draw = random.Random(seed)
    is_planned, is_orderly = seed % 2 == 1, seed % 4 >= 2
    client, mode = draw.choice(ORDERLY if is_orderly else UNORDERED)
    work_ms = draw.choice([20, 100, 400])
    events = draw.choices(["restart", "switch", *([] if is_planned else ["kill proxy", "kill consumer"])], k=4)
    print(f"seed {seed}: {client} {mode}, {work_ms} ms, {events}")

    server = request.getfixturevalue(f"{kind}_server")
    group = new_group(server, queues=QUEUES)
    twin = new_group(server, queues=QUEUES, topic=group.topic)
    proxies = RollingProxies(group, "--pull-via-pop-invisible=10s")
    options = {"mode": mode, "work_ms": work_ms, "start": "first"}
    consumers = [group.start(client, proxies.address, **options) for _ in range(2)]
    twin.start(client, server.namesrv, **options)
    proxies.wait_for_consumers(2)

    count = 2_000 // work_ms * (10 if mode == "push" else 1)
    for number, event in enumerate(events):
        started = len(group.history.of("start"))
        for sequence in range(2):
            group.send(count, f"e{number}s{sequence}", ordered=is_orderly)
        group.wait(lambda started=started: len(group.history.of("start")) > started, "delivery", 120)
        time.sleep(draw.random())
        if event == "restart":
            proxies.restart()
        elif event == "switch":
            switch_off_and_on(group, count, f"e{number}", is_orderly)
        elif event == "kill proxy":
            proxies.kill()
        else:
            consumers.pop(draw.randrange(2)).kill()
            consumers.append(group.start(client, proxies.address, **options))

    for one in (group, twin):
        one.drain(group.sent, timeout_s=150)
    assert group.history.done == twin.history.done
    if is_orderly:
        assert group.history.order_violations(group.sent) == []
    if is_planned:
        group.wait(lambda: proxies.current.converted_groups()[group.name]["held_messages"] == 0, "acknowledgements")
        assert (group.history.repeats(), group.redeliveries()) == (0, 0)
