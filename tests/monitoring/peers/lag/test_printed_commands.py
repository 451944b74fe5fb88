"""A command in a message does what it says when it is pasted into a shell."""

import shlex

from lag_brokers import start_embedded
from support import gantry, ports
from support.controller_node import ControllerNode
from support.waiting import eventually


def pasted(text, start):
    """The words from `start` to the end of its line. An operator such as | is a word of its own."""
    words = shlex.shlex(text[text.index(start) :].splitlines()[0], posix=True, punctuation_chars=True)
    words.whitespace_split = True
    return list(words)


def test_names_with_a_bar(stack, tmp_path):
    broker, retries = start_embedded(stack, tmp_path), "%RETRY%shop|eu_orders"
    missing = gantry.command("lag", "-t", "a|b", "-g", "g", "-n", broker.namesrv, check=False)
    assert pasted(missing.stderr, "gantry topic create") == ["gantry", "topic", "create", "--topic", "a|b"]

    broker.update_topic(retries)
    broker.commit(retries, "shop|eu")
    gantry.command("group", "create", "shop|eu", "--ordered", "-n", broker.namesrv)
    broker.send(retries, 2)
    findings = gantry.document("doctor", "-n", broker.namesrv, check=False)
    (advice,) = (one["advice"] for one in findings if one["check"] == "group shop|eu retries")
    assert pasted(advice, "gantry topic delete") == ["gantry", "topic", "delete", retries]
    assert pasted(advice, "gantry group create")[3] == "shop|eu"


def test_several_name_servers(stack, tmp_path):
    servers = ";".join(start_embedded(stack, tmp_path / name).namesrv for name in "ab")
    admin = ports.free_address()
    stack.enter_context(gantry.Proxy(gantry.path(), servers, "--admin-listen", admin))
    explain = "explain", "route", "--topic", "new", "--admin", f"http://{admin}"
    text = eventually(lambda: gantry.command(*explain, check=False).stdout, "an explanation")
    assert pasted(text, "gantry topic create")[3:6] == ["new", "-n", servers]


def test_a_directory_with_a_space_and_a_quote(tmp_path):
    address, backup, restored = ports.free_address(), tmp_path / "backup", tmp_path / "team's data"
    with ControllerNode(address, "--self", "n0", "--peers", f"n0-{address}", "--data", tmp_path / "data") as node:
        node.wait_until_ready()
        gantry.command("controller", "backup", backup, "--endpoints", address)
    done = gantry.command("controller", "restore", "--from", backup, "--to", restored, "--group", "new")
    assert pasted(done.stdout, "gantry controller --group")[-2:] == ["--data", str(restored)]
