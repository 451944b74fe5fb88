"""Each v* folder holds what record.py recorded from one release."""

import json
import lzma
import pathlib
import subprocess

import observe
import pytest
from support import gantry


@pytest.fixture(params=sorted(pathlib.Path(__file__).parent.glob("v*")), ids=lambda path: path.name)
def release(request, tmp_path):
    """Unpacks the release's files into tmp_path and returns what it showed of them."""
    archive = lzma.decompress((request.param / "files.tar.xz").read_bytes())  # A minimal system has no xz.
    subprocess.run(["tar", "-x", "-C", tmp_path], input=archive, check=True)
    return json.loads((request.param / "expected.json").read_text())


def test_broker_directory_opens_whole_and_accepts_messages(release, tmp_path):
    with observe.broker(tmp_path / "broker") as broker:
        assert observe.broker_state(broker) == release["broker"]
        gantry.command("send", "-n", broker.namesrv, "-t", "orders", "-c", 2)
    with observe.broker(tmp_path / "broker") as broker:
        assert sum(len(queue["records"]) for queue in observe.broker_state(broker)) == 14


def test_controller_directory_opens_whole(release, tmp_path):
    with observe.controller(tmp_path / "controller"):
        assert observe.controller_state() == release["controller"]


def test_commands_keep_their_flags_and_defaults(release):
    for command, released in release["commands"].items():
        assert not command or command in observe.subcommands(command.rpartition(" ")[0])
        current = observe.flags(command)
        assert released.keys() <= current.keys(), command
        defaults = {flag: default for flag, default in released.items() if default}
        assert {flag: current[flag] for flag in defaults} == defaults, command


def test_example_manifests_still_run(release, tmp_path):
    assert "examples/orders.yaml" in release["examples"]
    with observe.broker(tmp_path / "scratch") as broker:
        for example in release["examples"]:
            done = observe.run_example(tmp_path / example, broker)
            assert done.returncode in (0, 1), f"{example}: {done.stderr}"


@pytest.mark.parametrize("role", ["controller", "proxy"])
def test_shipped_configuration_is_still_accepted(release, tmp_path, role):
    data = ("--data", tmp_path / "new") if role == "controller" else ()  # Only root may write to the file's directory.
    done = gantry.command(role, "--config", tmp_path / f"deploy/systemd/{role}.yaml", *data, "--check", check=False)
    assert done.returncode == 0, done.stderr
