"""Each v* folder holds the data that record.py recorded from one release. The last one's commands are kept too."""

import json
import lzma
import pathlib
import subprocess

import observe
import pytest
from support import gantry

HERE = pathlib.Path(__file__).parent
LAST = json.loads((HERE / "last-interface.json").read_text())
# The changes since the last release, by command and flag: the new default, or REMOVED. Each needs an upgrade note.
REMOVED = None
CHANGED_FLAGS = {("init", "--quick-scale-in"): REMOVED}


def unpack(folder, directory):
    archive = lzma.decompress((folder / "files.tar.xz").read_bytes())  # A minimal system has no xz.
    subprocess.run(["tar", "-x", "-C", directory], input=archive, check=True)


@pytest.fixture(params=sorted(HERE.glob("v*")), ids=lambda path: path.name)
def release(request, tmp_path):
    """Unpacks the release's files into tmp_path and returns what it showed of them."""
    unpack(request.param, tmp_path)
    return json.loads((request.param / "expected.json").read_text())


@pytest.fixture
def last_release(tmp_path):
    unpack(HERE / f"v{LAST['version']}", tmp_path)


def test_broker_directory_opens_whole_and_accepts_messages(release, tmp_path):
    with observe.broker(tmp_path / "broker") as broker:
        assert observe.broker_state(broker) == release["broker"]
        gantry.command("send", "-n", broker.namesrv, "-t", "orders", "-c", 2)
    with observe.broker(tmp_path / "broker") as broker:
        assert sum(len(queue["records"]) for queue in observe.broker_state(broker)) == 14


def test_controller_directory_opens_whole(release, tmp_path):
    with observe.controller(tmp_path / "controller"):
        assert observe.controller_state() == release["controller"]


def test_commands_keep_their_flags_and_defaults():
    changed = {}
    for command, released in LAST["commands"].items():
        assert not command or command in observe.subcommands(command.rpartition(" ")[0])
        current = observe.flags(command)
        for flag, default in released.items():
            if flag not in current or (default and current[flag] != default):
                changed[command, flag] = current.get(flag, REMOVED)
    assert changed == CHANGED_FLAGS


@pytest.mark.parametrize(("command", "flag"), CHANGED_FLAGS)
def test_a_changed_flag_has_an_upgrade_note_and_a_removed_one_is_refused(command, flag):
    newer_notes = (HERE.parents[1] / "CHANGELOG.md").read_text().partition(f"\n## {LAST['version']}\n")[0]
    assert flag in newer_notes
    if CHANGED_FLAGS[command, flag] is REMOVED:
        done = gantry.command(*command.split(), f"{flag}=x", check=False)
        assert done.returncode == 2 and flag in done.stderr, done.stderr


def test_example_manifests_still_run(last_release, tmp_path):
    assert "examples/orders.yaml" in LAST["examples"]
    with observe.broker(tmp_path / "scratch") as broker:
        for example in LAST["examples"]:
            done = observe.run_example(tmp_path / example, broker)
            assert done.returncode in (0, 1), f"{example}: {done.stderr}"


@pytest.mark.parametrize("role", ["controller", "proxy"])
def test_shipped_configuration_is_still_accepted(last_release, tmp_path, role):
    data = ("--data", tmp_path / "new") if role == "controller" else ()  # Only root may write to the file's directory.
    done = gantry.command(role, "--config", tmp_path / f"deploy/systemd/{role}.yaml", *data, "--check", check=False)
    assert done.returncode == 0, done.stderr
