"""A delay target falls back to offsets, and says so, when a server allows the lag but denies the consumers' reports."""

import contextlib
import json
import time

import pytest
from support import gantry as commands
from support.codes import NO_PERMISSION
from support.reporting_members import HANDLING_MS, THREADS, Member

NOTICE = "the consumers' reports are denied"


@pytest.mark.parametrize("is_denied", [False, True])
def test_the_scaler_and_doctor_name_a_denial(binary, tmp_path, start_scaler, gantry, eventually, is_denied):
    with contextlib.ExitStack() as stack:
        broker = commands.Broker(binary, tmp_path / "broker")
        stack.callback(broker.stop)
        commands.command("topic", "create", "orders", "--queues", 1, "-n", broker.namesrv)
        commands.command("send", "-t", "orders", "-c", 5, "-n", broker.namesrv)
        member = stack.enter_context(contextlib.closing(Member(broker, 0, "orders", ["workers"], queue=0)))
        member.set_progress(committed=0, fetched=5, rate=1)
        member.response_code = NO_PERMISSION if is_denied else 0
        options = {"nameServers": broker.namesrv, "topic": "orders", "consumerGroup": "workers"}
        options |= {"targetDelaySeconds": "60", "lagThreshold": "100"}
        reported = f"{THREADS * 1000 // HANDLING_MS}/s per replica (reported by the consumers)"
        expected, unexpected = (NOTICE, reported) if is_denied else (reported, NOTICE)
        scaler = start_scaler()

        def is_explained():
            time.sleep(1)
            member.heartbeat()
            scaler.value(options, "lag")
            return expected in json.dumps(scaler.triggers())

        eventually(is_explained)
        assert unexpected not in json.dumps(scaler.triggers())
        assert scaler.value(options, "lag") == 100

        trigger = {"type": "external", "metadata": options | {"scalerAddress": "gantry-scaler:6000"}}
        manifest = {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": {"name": "workers"}}
        manifest["spec"] = {"scaleTargetRef": {"name": "workers"}, "triggers": [trigger]}
        (tmp_path / "workers.json").write_text(json.dumps(manifest))
        doctor = gantry("doctor", "-f", tmp_path / "workers.json")
        assert doctor.returncode == 0, doctor.stdout + doctor.stderr
        assert (NOTICE in doctor.stdout) == is_denied, doctor.stdout
