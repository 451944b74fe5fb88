"""What is recorded from a release and later compared, observed on the binary that GANTRY names."""

import contextlib
import functools
import json
import re

from support import gantry, wire
from support.codes import (
    CONTROLLER_GET_NEXT_BROKER_ID,
    CONTROLLER_GET_REPLICA_INFO,
    PULL_MESSAGE,
    QUERY_CONSUMER_OFFSET,
)
from support.process import Process

CONTROLLER = "127.0.0.1:19559"  # Fixed, because the directory stores its members' addresses.
SETS = ("in-snapshot", "in-log")


@contextlib.contextmanager
def broker(directory):
    running = gantry.Broker(gantry.path(), directory, "--retention", "0s")
    try:
        yield running
    finally:
        running.stop()


@contextlib.contextmanager
def controller(directory):
    command = [gantry.path(), "controller", "--peers", f"n0-{CONTROLLER}", "--data", directory]
    process = Process(command, env={"GANTRY_NEW_SET_WAIT": "0s"})
    try:
        wire.wait_until(lambda: controller_call(CONTROLLER_GET_NEXT_BROKER_ID, "none").code == 0, 30, "controller")
        yield
    finally:
        process.stop()


def controller_call(code, name, **fields):
    return wire.call(CONTROLLER, code, {"clusterName": "c", "brokerName": name, **fields})


def controller_state():
    state = {}
    for name in SETS:
        info = controller_call(CONTROLLER_GET_REPLICA_INFO, name)
        state[name] = {
            **info.fields,
            **json.loads(info.body),
            **controller_call(CONTROLLER_GET_NEXT_BROKER_ID, name).fields,
        }
    return state


def broker_state(running):
    """Per queue of the topic: every stored record, byte for byte, and the group's offset."""
    queues = []
    for queue in "01":
        where = {"topic": "orders", "consumerGroup": "billing", "queueId": queue}
        zeros = dict.fromkeys(("queueOffset", "commitOffset", "suspendTimeoutMillis", "subVersion"), "0")
        pulled = wire.call(
            running.broker, PULL_MESSAGE, {**where, **zeros, "maxMsgNums": "32", "sysFlag": "4", "subscription": "*"}
        )
        offset = wire.call(running.broker, QUERY_CONSUMER_OFFSET, where).fields["offset"]
        queues.append({"records": [record.hex() for record in wire.records(pulled.body)], "offset": offset})
    return queues


@functools.cache
def _help(command):
    return gantry.command(*command.split(), "--help").stdout


def flags(command):
    """{flag: its default, or ""} from a command's help."""
    found = {}
    text = _help(command)
    for names, default in re.findall(r"^  (-[-,\w]+)(?: [A-Z](?:[^ =\n]| (?=[-\[\d]|in \[))*=(\S+))?", text, re.M):
        found.update(dict.fromkeys(names.split(","), default))
    return found


def subcommands(command):
    text = _help(command)
    sections = re.findall(r"^(?:Subcommands|Commands|Servers|Tools):\n((?: .*\n)+)", text, re.M)
    return [f"{command} {name}".strip() for name in re.findall(r"^  ([a-z][-a-z]*)", "".join(sections), re.M)]


def run_example(file, running):
    """Exit code 2 means that `gantry up` rejects the file."""
    return gantry.command("up", "-f", file, "--namesrv", running.namesrv, "--duration", "100ms", check=False)
