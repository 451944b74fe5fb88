"""Runs each kind of consumer converted and unconverted on the same messages, and compares the deliveries.

All cases run at once, the Java ones in one JVM. The table in docs/compatibility.md states the results.
"""

import collections
import contextlib
import dataclasses
import shutil
import time

import pytest
from support import golang, java, wire
from support.codes import GET_ROUTEINFO_BY_TOPIC, SEND_MESSAGE_V2, UPDATE_AND_CREATE_TOPIC
from support.history import History
from support.process import Process
from support.workers import JAVA_SOURCE, Proxy

pytestmark = [pytest.mark.long, pytest.mark.seconds(1200)]
SOURCE = JAVA_SOURCE.parent / "comparison" / "Comparison.java"
QUEUES, BACKLOG, TOTAL = 2, 10, 20  # Messages per queue: before the consumers start, and in all.
FAILING = "q0-3"


def keys(queues=range(QUEUES), numbers=range(TOTAL)):
    return frozenset(f"q{queue}-{number}" for queue in queues for number in numbers)


ALL, EVEN, FIRST_QUEUE = keys(), keys(numbers=range(0, TOTAL, 2)), keys(queues=[0])


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    wanted: frozenset = ALL
    ordered: bool = False  # Each queue's deliveries come in the same order too.
    repeats: bool = False  # The number of deliveries may differ.
    refused: bool = False
    objection: str = ""  # Why it keeps pulling.
    go: tuple = ()


CASES = [
    Case("push-default"),
    Case("push-onethread", ordered=True),
    Case("push-batch"),
    Case("push-throttled"),
    Case("push-tag", EVEN),
    Case("push-sql", EVEN),
    Case("push-retry"),
    Case("push-deadletter", ALL - {FAILING}),
    Case("push-suspend"),
    Case("push-timestamp"),
    Case("push-byconfig", FIRST_QUEUE),
    Case("orderly-default", ordered=True),
    Case("orderly-batch", ordered=True),
    Case("orderly-retry", ordered=True),
    Case("lite-default", ordered=True),
    Case("lite-orderly", ordered=True),
    Case("lite-sql", EVEN, ordered=True),
    Case("lite-commit", ordered=True),
    Case("lite-pause"),
    Case("lite-retry", repeats=True),
    Case("lite-retrycommitted", repeats=True),
    Case("lite-assign", FIRST_QUEUE, objection="uses assign()"),
    Case("lite-seekbegin", refused=True),
    Case("lite-seekend", keys(queues=[1]), refused=True),
    Case("manual-default", repeats=True),
    Case("manual-blocking", repeats=True),
    Case("manual-ownoffsets", objection="are pulling"),
    Case("boot-retry"),
    Case("boot-retryorderly", ordered=True),
    Case("boot-receive", ordered=True),
    Case("stream-retry"),
    Case("stream-retryorderly", ordered=True),
    Case("stream-retrypolled", repeats=True),
    Case("go-default", go=("-mode=push",)),
    Case("go-batch", go=("-batch=5",)),
    Case("go-tag", EVEN, go=("-tag=even",)),
    Case("go-deadletter", ALL - {FAILING}, go=(f"-fail={FAILING}", "-retries=1")),
    Case("go-suspend", go=("-mode=suspend",)),
    Case("go-orderly", ordered=True, go=("-mode=orderly",)),
    Case("go-pull", repeats=True, go=("-mode=pull",)),
]


def groups_of(case):
    return f"plain-{case.name}", f"pop-{case.name}"


def create_topics(server):
    topics = {f"t-{case.name}": QUEUES for case in CASES}
    # Clients would otherwise take up to 50 s to discover a retry topic.
    failing = [case for case in CASES if case.name.endswith(("-retry", "-deadletter"))]
    topics |= {f"%RETRY%{group}": 1 for case in failing for group in groups_of(case)}
    for topic, queues in topics.items():
        fields = {"topic": topic, "defaultTopic": "TBW102", "topicFilterType": "SINGLE_TAG", "order": "false"}
        fields |= {"readQueueNums": str(queues), "writeQueueNums": str(queues), "perm": "6"}
        assert wire.call(server.broker, UPDATE_AND_CREATE_TOPIC, fields, timeout_s=60).code == 0
    wire.wait_until(
        lambda: all(wire.call(server.namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": t}).code == 0 for t in topics),
        90,
        "routes",
    )


def send(server, numbers):
    def is_stored(case, queue, number):
        key = f"q{queue}-{number}"
        fields = {"a": "p", "b": f"t-{case.name}", "c": "TBW102", "d": "4", "e": str(queue), "f": "0", "h": "0"}
        fields |= {"g": str(time.time_ns() // 10**6), "i": f"KEYS\1{key}\2TAGS\1{'odd' if number % 2 else 'even'}\2"}
        return connection.call(SEND_MESSAGE_V2, fields, key.encode()).code == 0

    with wire.Connection(server.broker, 60) as connection:
        for message in ((case, queue, number) for case in CASES for number in numbers for queue in range(QUEUES)):
            wire.wait_until(lambda message=message: is_stored(*message), 60, "send")


def deliveries(history):
    return [(event.key, event.kind) for event in history.events if event.kind != "start"]


@dataclasses.dataclass
class Results:
    histories: dict
    rows: dict
    log: str


@pytest.fixture(scope="module")
def results(java_server, tmp_path_factory):
    home = tmp_path_factory.mktemp("comparison")
    cases = [case for case in CASES if shutil.which("go") or not case.go]
    histories = collections.defaultdict(History)

    def read(line):
        if line.startswith("event "):
            histories[line.split()[2]].read(line)

    def is_complete(case, row):
        plain, converted = (histories[group] for group in groups_of(case))
        dead = case.name.endswith("deadletter") and min(len(plain.of("failed")), len(converted.of("failed"))) < 2
        arrived = row["refused_consumers"] if case.refused else case.wanted <= converted.done
        return case.wanted <= plain.done and arrived and not dead

    def is_decided(case, row):
        return (row["warnings"] if case.objection else row["consumers"]) and histories[f"plain-{case.name}"].done

    def wait_for_all(condition, what):
        def is_met():
            time.sleep(1)
            rows = proxy.converted_groups()
            return all(condition(case, rows[f"pop-{case.name}"]) for case in cases)

        with contextlib.suppress(AssertionError):  # Each case reports its own failure.
            wire.wait_until(is_met, 180, what)

    if shutil.which("go"):
        golang.build("workers")  # Compiles it before any consumer runs.
    create_topics(java_server)
    send(java_server, range(BACKLOG))
    with contextlib.ExitStack() as stack:
        options = [f"--pull-via-pop=pop-{case.name}" for case in cases]
        options += [f"--pull-via-pop-unordered=pop-{case.name}" for case in cases if case.name != "lite-orderly"]
        proxy = Proxy(java_server.namesrv, [*options, "--pull-via-pop-orderly=pop-lite-orderly"], None)
        stack.callback(proxy.kill)
        runs = [(case, group) for case in cases for group in groups_of(case)]
        arguments = [f"{case.name}:t-{case.name}:{group}" for case, group in runs if not case.go]
        program = java.program(SOURCE, home, proxy.address, *arguments, on_line=read)
        stack.callback(program.kill)
        for case, group in runs:
            if case.go:
                command = [
                    golang.build("workers"),
                    f"-namesrv={proxy.address}",
                    f"-topic=t-{case.name}",
                    f"-group={group}",
                    *case.go,
                ]
                stack.callback(Process(command, env={"HOME": str(home)}, on_line=histories[group].read).kill)
        wait_for_all(is_decided, "conversion")
        send(java_server, range(BACKLOG, TOTAL))
        wait_for_all(
            lambda case, row: is_complete(case, row) and (case.refused or not row["held_messages"]), "delivery"
        )
        errors = "\n".join(line for line in program.out if line.startswith("error "))
        return Results(histories, proxy.converted_groups(), f"{errors}\n{proxy.tail()}")


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_a_converted_consumer_gets_the_same_messages_or_is_refused(results, case):
    if case.go and not shutil.which("go"):
        pytest.skip("no Go")
    plain, converted = (results.histories[group] for group in groups_of(case))
    row = results.rows[f"pop-{case.name}"]
    print(row, deliveries(plain), deliveries(converted), results.log, sep="\n")
    assert case.wanted <= plain.done
    if case.refused:
        assert row["refused_consumers"] == 1 and "cannot seek" in row["last_refusal"]
        return
    assert converted.done == plain.done == case.wanted
    assert (row["messages"] > 0) != bool(case.objection) and case.objection in str(row["warnings"])
    assert (row["held_messages"], row["refused_consumers"]) == (0, 0)
    if not case.repeats:
        assert sorted(deliveries(converted)) == sorted(deliveries(plain))
    if case.ordered:
        by_queue = [sorted(deliveries(history), key=lambda one: one[0][:2]) for history in (plain, converted)]
        assert by_queue[0] == by_queue[1]
