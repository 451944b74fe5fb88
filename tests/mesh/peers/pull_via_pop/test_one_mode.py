"""A group has one mode whatever its proxies' flags say, also across an upgrade of the proxies and its rollback."""

import concurrent.futures
import subprocess
import time

import pytest
from support import gantry
from support.rolling_proxies import RollingProxies
from support.workers import TERMS_QUEUE

from .matrix import peers

pytestmark = pytest.mark.seconds(300)
ORDERED = 2


@pytest.fixture
def released():
    return subprocess.check_output([gantry.ROOT / "tools/released-binary"], text=True).strip()


def wait_until_converted(group, *proxies):
    group.wait(lambda: all(proxy.converted_consumers(group.name) == 1 for proxy in proxies), "converted consumers")


@peers("apache-java", "embedded-go")
def test_a_member_behind_a_proxy_without_the_flag_is_converted_too(new_group, client):
    """In two modes, each commit of the pulling member would take POP back to its slow message."""
    group = new_group(queues=4)
    proxies = group.proxy("--pull-via-pop", group.name, convert=False), group.proxy(convert=False)
    for proxy, work_ms in zip(proxies, (20, 3_000), strict=True):
        group.start(client, proxy.address, work_ms=work_ms, start="first")
        wait_until_converted(group, proxy)
    group.drain(group.send(172, "m", "--rate=20"))
    group.wait(lambda: group.committed() == 172, "commits")
    assert (len(group.history.shares()), group.history.repeats()) == (2, 0)


@peers("apache-go", clients=["go"])
def test_consumers_that_start_together_convert_their_group(new_group, client):
    group = new_group()
    proxies = [group.proxy() for _ in range(4)]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda proxy: group.start(client, proxy.address, start="first"), proxies))
    wait_until_converted(group, *proxies)
    group.drain(group.send(40))
    assert group.history.repeats() == 0


@peers("apache-go")
@pytest.mark.parametrize("is_direct", [False, pytest.param(True, marks=pytest.mark.long)])
def test_the_flag_does_not_convert_a_group_that_is_pulling(new_group, client, is_direct):
    group = new_group(queues=4)
    group.start(client, group.server.namesrv if is_direct else group.proxy(convert=False).address, start="first")
    group.drain(group.send(8, "before"))
    listing = group.proxy()
    group.start(client, listing.address)
    group.warm_up(2)
    assert (group.mode(), listing.converted_consumers(group.name)) == ("unset", 0)
    assert f'gantry_proxy_pop_objections{{group="{group.name}",reason="pulling"}} 1' in listing.get("/metrics")
    if not is_direct:
        group.switch("pop")
        wait_until_converted(group, listing)
        assert listing.metric("gantry_proxy_pop_objections") == 0


@peers(clients=["java"])
@pytest.mark.parametrize("declared_by", ["flag", "switch"])
def test_the_order_is_stored_with_the_group(new_group, client, declared_by):
    group = new_group(queues=1)
    proxies = group.proxy("--pull-via-pop-orderly", group.name, convert=True), group.proxy(convert=False)
    if declared_by == "switch":
        proxies = group.proxy(), proxies[1]
    for proxy in proxies:
        group.start(client, proxy.address, mode="lite", work_ms=20, start="first")
        wait_until_converted(group, proxy)
    if declared_by == "switch":
        group.switch("pop", "--orderly")
    group.drain(group.send(100, ordered=True), timeout_s=150)
    assert group.record(TERMS_QUEUE) % 4 == ORDERED
    assert (group.history.order_violations(group.sent), group.history.repeats()) == ([], 0)


def test_a_proxy_does_not_poll_for_a_group_that_pulls(new_group, client):
    group = new_group()
    log = group.directory / "access.log"
    proxy = group.proxy("--access-log", log, convert=False)
    group.start(client, proxy.address, start="first")
    group.drain(group.send(4))

    def offset_queries():
        return log.read_text().count("QUERY_CONSUMER_OFFSET")

    group.wait(lambda: group.committed() == 4, "commits")
    before = offset_queries()
    time.sleep(12)
    assert 0 < before == offset_queries()


@peers()
@pytest.mark.seconds(3600)  # The released binary may have to be built first.
@pytest.mark.parametrize("mode", ["push", "orderly"])
def test_an_upgrade_records_pop_under_traffic_and_can_be_rolled_back(new_group, released, client, mode):
    group = new_group(queues=4)
    proxies = RollingProxies(group, "--pull-via-pop", group.name, convert=False, executable=released)
    for _ in range(2):
        group.start(client, proxies.address, mode=mode, work_ms=300, start="first")
    proxies.wait_for_consumers(2)
    assert group.mode() == "unset"
    for number, executable in enumerate((None, released, None)):
        before = len(group.history.of("start"))
        for sequence in range(4):
            group.send(40 if mode == "push" else 4, f"r{number}s{sequence}", ordered=mode == "orderly")
        group.wait(lambda before=before: len(group.history.of("start")) > before, "delivery")
        proxies.executable = executable
        proxies.restart()
        proxies.wait_for_consumers(2)
        group.wait(lambda: group.mode() == "pop", "the record")
    group.drain()
    assert group.history.repeats() == 0, group.history.repeated_starts()
    assert mode == "push" or group.history.order_violations(group.sent) == []


@peers(clients=["java"])
@pytest.mark.seconds(3600)
def test_a_new_sidecar_joins_a_group_that_the_last_release_converts(new_group, released, client):
    """These consumers would fail the check, because nobody has declared their order."""
    group = new_group()
    flags = "--pull-via-pop", group.name
    for executable in (released, None):
        proxy = group.proxy(*flags, convert=False, executable=executable)
        group.start(client, proxy.address, mode="lite", start="first")
        wait_until_converted(group, proxy)
    group.drain(group.send(40))
    assert (group.mode(), group.history.repeats()) == ("pop", 0)
