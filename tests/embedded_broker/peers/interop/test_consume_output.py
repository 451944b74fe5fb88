"""`gantry consume -o json` acknowledges no message that it could not print, against both servers."""

import os
import subprocess

import pytest
from support import gantry

pytestmark = pytest.mark.usefixtures("binary")
MESSAGES = 8


def closed_pipe() -> int:
    reader, writer = os.pipe()
    os.close(reader)
    return writer


def full_disk() -> int:
    return os.open("/dev/full", os.O_WRONLY)


@pytest.mark.parametrize("open_output", [closed_pipe, full_disk])
@pytest.mark.parametrize("mode", ["push", "pull"])
def test_messages_that_were_not_printed_stay_with_the_group(server, mode, open_output):
    topic, group = server.topic(), server.name("group")
    where = "--namesrv", server.namesrv, "--topic", topic
    gantry.command("send", *where, "--count", MESSAGES)
    consume = "consume", *where, "--group", group, "--mode", mode, "--count", str(MESSAGES)
    with os.fdopen(open_output(), "w") as output:
        ended = subprocess.run([gantry.path(), *consume, "-o", "json"], stdout=output, timeout=60, check=False)
    assert gantry.document("lag", *where, "--group", group)["lag"] == MESSAGES
    assert ended.returncode != 0
    assert len({line["msg_id"] for line in gantry.lines(*consume)}) == MESSAGES
