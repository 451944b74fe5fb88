"""Records a release for test_releases.py: see docs/development/testing.md. Usage: record.py VERSION COMMIT"""

import json
import pathlib
import subprocess
import sys
import tempfile

import observe
from support import gantry, wire
from support.codes import (
    CONTROLLER_APPLY_BROKER_ID,
    CONTROLLER_ELECT_MASTER,
    CONTROLLER_REGISTER_BROKER,
    UPDATE_CONSUMER_OFFSET,
)

HERE = pathlib.Path(__file__).resolve().parent


def write_broker(directory):
    """Two runs, so that the index is partly in table files and partly in the write-ahead log."""
    for queue in "01":
        with observe.broker(directory) as broker:
            if queue == "0":
                gantry.command("topic", "create", "orders", "--queues", 2, "-n", broker.namesrv)
            gantry.command(
                "send", "-n", broker.namesrv, "-t", "orders", "-c", 6, "--tag", "paid", "--body", "order {n}"
            )
            commit = {"topic": "orders", "consumerGroup": "billing", "queueId": queue, "commitOffset": "2"}
            assert wire.call(broker.broker, UPDATE_CONSUMER_OFFSET, commit).code == 0
            state = observe.broker_state(broker) if queue == "1" else None
            assert broker.stop() == 0
    return state


def write_controller(directory):
    with observe.controller(directory):
        for name in observe.SETS:
            for number in "12":
                address = f"127.0.0.1:{number}"
                applied = observe.controller_call(
                    CONTROLLER_APPLY_BROKER_ID, name, appliedBrokerId=number, registerCheckCode=f"{address};1"
                )
                registered = observe.controller_call(
                    CONTROLLER_REGISTER_BROKER, name, brokerId=number, brokerAddress=address
                )
                assert (applied.code, registered.code) == (0, 0)
            assert observe.controller_call(CONTROLLER_ELECT_MASTER, name, brokerId="1").code == 0
            if name == "in-snapshot":
                gantry.command("controller", "snapshot", "--endpoints", observe.CONTROLLER)
        return observe.controller_state()


def commands(parent=""):
    found = {parent: observe.flags(parent)}
    for command in observe.subcommands(parent):
        found.update(commands(command))
    return found


def main(version, commit):
    release = HERE / f"v{version}"
    release.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory() as name, tempfile.TemporaryDirectory() as scratch:
        files = pathlib.Path(name)
        archive = subprocess.check_output(["git", "archive", commit, "examples", "deploy/examples", "deploy/systemd"])
        subprocess.run(["tar", "-x", "-C", files], input=archive, check=True)
        with observe.broker(scratch) as broker:
            examples = [
                f for f in sorted(files.glob("**/examples/*.yaml")) if observe.run_example(f, broker).returncode != 2
            ]
        expected = {
            "broker": write_broker(files / "broker"),
            "controller": write_controller(files / "controller"),
        }
        subprocess.run(["tar", "-cJf", release / "files.tar.xz", "-C", files, "."], check=True)
    (release / "expected.json").write_text(json.dumps(expected, indent=1) + "\n")
    interface = {"examples": [str(file.relative_to(files)) for file in examples], "commands": commands()}
    (HERE / "last-interface.json").write_text(json.dumps({"version": version, **interface}, indent=1) + "\n")
    (HERE / "last-release").write_text(commit + "\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
