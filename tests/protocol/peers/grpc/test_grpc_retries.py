"""The life of a failed message with each stock client: its retries, its lag and its dead letter.

All cases of one client run in one process, and all clients at once. Each case then has an event, and a new process
must get exactly what the case expects. The values are those of Apache's broker."""

import concurrent.futures
import contextlib
import dataclasses
import itertools
import json
import shutil
import threading
import uuid

import pytest
from support import gantry, grpc_calls, grpc_clients, grpc_servers, ports, waiting

CLIENTS = "python-5.1.2", "java-5.2.0", "go-5.1.4", "node-1.0.8"
ALWAYS = 1_000_000  # Failures of a message that never succeeds.
NEW = ["new0", "new1", "new2"]
TOPIC_NAME_MAX = 127
GROUP_NAME_MAX = {"gantry": 255, "apache": 120}  # Apache's broker names a directory after each retry topic.


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    options: str  # Of `gantry group create`.
    delays_s: tuple = ()  # Before each retry of the message "bad".
    failures: int = ALWAYS
    is_dead_letter: bool = False
    has_longest_names: bool = False
    deletes: tuple = ()  # In this order, before the restart.
    returns: tuple = ()  # The old messages that the next consumer gets.


CASES = [
    Case("backoff", "--retries 4 --retry-backoff 1s,3s", (1, 2, 3, 3), is_dead_letter=True),
    Case("list", "--retries 2 --retry-delays 1s,4s", (1, 4), is_dead_letter=True),
    Case("default", "", (1,), failures=1),
    Case("longest", "--retries 1 --retry-delays 1s", (1,), is_dead_letter=True, has_longest_names=True),
    Case("topic", "--retry-delays 1s", (1,), failures=1, deletes=("topic",)),
    Case("both", "--retry-delays 1s", (1,), failures=1, deletes=("topic", "group"), has_longest_names=True),
    Case("restart", f"--retries {ALWAYS} --retry-delays 2s", (2,), returns=("bad",), has_longest_names=True),
]
# Apache's broker would also deliver a deleted group's finished retries again.
GANTRY_CASES = [
    Case("group", "--retry-delays 1s", (1,), failures=1, deletes=("group",), returns=("good", "bad")),
    Case("reverse", "--retry-delays 1s", (1,), failures=1, deletes=("group", "topic")),
]
MANUAL = Case("manual", "--retries 5 --retry-backoff 1s,10m", (1, 2, 4, 8, 16), is_dead_letter=True)


class Deployment:
    """The servers of one test. It restarts those that are Gantry's."""

    def __init__(self, kind, directory, apache):
        self.kind, self.directory, self.apache = kind, directory, apache
        self.ports = {"namesrv_port": ports.free(1), "broker_port": ports.free(1)}
        self.running = contextlib.ExitStack()
        self.commands = threading.Semaphore(4)  # Dozens at once would overload Apache's brokers.
        self.restart()

    def restart(self):
        self.running.close()
        lease = "--grpc-lease", "10s"  # What a killed consumer held returns within that time.
        self.server = self.apache or self.running.enter_context(
            grpc_servers.embedded(self.directory, *lease, **self.ports)
        )
        if self.kind != "embedded":
            self.server = self.running.enter_context(grpc_servers.proxied(self.server, *lease))

    def run(self, *arguments, check=True):
        with self.commands:
            return gantry.command(*arguments, "--namesrv", self.server.namesrv, check=check)


class Run:
    """One case with one client, in a topic and a group of its own."""

    def __init__(self, deployment, client, case, is_ordered):
        self.deployment, self.client, self.case, self.is_ordered = deployment, client, case, is_ordered
        self.name = f"{client.partition('-')[0]}-{case.name}-{'ordered' if is_ordered else 'unordered'}"
        self.topic = self.group = f"{self.name}-{uuid.uuid4().hex[:6]}"
        if case.has_longest_names:
            self.topic = self.topic.ljust(TOPIC_NAME_MAX, "t")
            self.group = self.group.ljust(GROUP_NAME_MAX["apache" if deployment.apache else "gantry"], "g")
        self.consumer = None

    def create(self):
        self.deployment.server.topic(self.topic, queues=1)
        order = ["--ordered"] if self.is_ordered else []
        self.deployment.run("group", "create", self.group, *self.case.options.split(), *order)

    def send(self, *bodies):
        with contextlib.closing(grpc_calls.Client(self.deployment.server.endpoint)) as producer:
            for body in bodies:
                producer.send(self.topic, body.encode(), **({"message_group": "g"} if self.is_ordered else {}))

    def calls(self, name=None):
        """(name, attempt, Unix ms) of each call of the handler."""
        lines = [line.split() for line in list(self.consumer.out) if line.startswith(f"call {self.group} ")]
        return [(line[2], int(line[3]), int(line[4])) for line in lines if name in (None, line[2])]

    def wait_for_calls(self, name, count):
        self.consumer.wait_for(lambda _: len(self.calls(name)) >= count, 150, f"call {count} of {name}")

    def backlog(self):
        """(unfinished messages, dead letters), or the error of a reading that a busy broker has failed."""
        done = self.deployment.run("lag", "--topic", self.topic, "--group", self.group, "-o", "json", check=False)
        if done.returncode != 0:
            return done.stderr
        lag = json.loads(done.stdout)
        return None if None in (lag["lag"], lag["retry"]) else (lag["lag"] + lag["retry"], lag["dlq"])

    def wait_for_backlog(self, unfinished):
        expected = unfinished, int(self.case.is_dead_letter)
        waiting.settles(self.backlog, expected, timeout_s=90)

    def prepare(self):
        self.create()
        is_settled = self.case.is_dead_letter or self.case.failures < ALWAYS
        self.send("good 0", f"bad {self.case.failures}", *(["after 0"] if is_settled and self.is_ordered else []))

    def follow_retries(self):
        case, count = self.case, len(self.case.delays_s) + 1
        self.wait_for_calls("bad", count)
        if case.name == "restart":
            return self.wait_for_backlog(1)
        self.wait_for_backlog(0)
        calls = self.calls("bad")
        assert len(calls) == count, calls
        waits_ms = [later[2] - earlier[2] for earlier, later in itertools.pairwise(calls)]
        # A busy machine can only make a retry later. The margin is for the rounding of clocks and timers.
        assert all(ms > 1000 * s - 50 for ms, s in zip(waits_ms, case.delays_s, strict=True)), waits_ms
        if self.is_ordered:
            assert [call[0] for call in self.calls()] == ["good", *["bad"] * count, "after"]
        else:
            assert [call[1] for call in calls] == list(range(1, count + 1))
            assert len(self.calls("good")) == 1
        return None

    def delete(self):
        for kind in self.case.deletes:
            self.deployment.run(kind, "delete", getattr(self, kind))

    def recreate(self):
        if self.case.deletes:
            self.create()
        self.send(*(f"{name} 0" for name in NEW))

    def follow_next_consumer(self):
        old = list(self.case.returns)
        if self.is_ordered and "good" in old:
            old.append("after")
        for name in old + NEW:
            self.wait_for_calls(name, 1)
        self.wait_for_backlog(0)
        names = [call[0] for call in self.calls()]
        assert names == old + NEW if self.is_ordered else sorted(names) == sorted(old + NEW), names


def in_all(runs, step, at_once=None):
    """Takes the step in all runs, by default at once, and reports every run that fails."""
    with concurrent.futures.ThreadPoolExecutor(at_once or len(runs)) as pool:
        errors = {run.name: future.exception() for run, future in [(run, pool.submit(step, run)) for run in runs]}
    failures = [f"{name}: {error!r:.600}" for name, error in errors.items() if error]
    assert not failures, "\n".join([step.__name__, *failures])


@contextlib.contextmanager
def consuming(runs, mode, home):
    with contextlib.ExitStack() as stack:
        for client in {run.client for run in runs}:
            own = [run for run in runs if run.client == client]
            names = [name for run in own for name in (run.group, run.topic)]
            consumer = grpc_clients.start_program(
                client, "failing", [own[0].deployment.server.endpoint, mode, *names], home
            )
            stack.callback(consumer.kill)
            for run in own:
                run.consumer = consumer
        yield


@pytest.mark.parametrize(
    ("kind", "clients", "cases"),
    [
        pytest.param("embedded", CLIENTS[:2], CASES + GANTRY_CASES, id="quick"),
        pytest.param("embedded", CLIENTS, [*CASES, *GANTRY_CASES, MANUAL], id="embedded", marks=pytest.mark.long),
        pytest.param("proxied", CLIENTS, [*CASES, *GANTRY_CASES, MANUAL], id="proxied", marks=pytest.mark.long),
        pytest.param("apache", CLIENTS, [*CASES, MANUAL], id="apache", marks=pytest.mark.long),
    ],
)
def test_the_life_of_a_retry(kind, clients, cases, request, tmp_path):
    if "go-5.1.4" in clients and not shutil.which("go"):
        pytest.skip("no Go")
    apache = request.getfixturevalue("apache_proxied") if kind == "apache" else None
    deployment = Deployment(kind, tmp_path / "broker", apache)
    runs = [Run(deployment, *row) for row in itertools.product(clients, cases, (False, True))]
    with deployment.running:
        in_all(runs, Run.prepare, at_once=2)
        with consuming(runs, "fail", tmp_path):
            in_all(runs, Run.follow_retries)
        in_all(runs, Run.delete, at_once=2)
        deployment.restart()
        in_all(runs, Run.recreate, at_once=2)
        with consuming(runs, "succeed", tmp_path):
            in_all(runs, Run.follow_next_consumer)
