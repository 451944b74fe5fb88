"""The demo drains and kills Apache masters while transactions are open and POP retries are due."""

import re

import pytest
from support import gantry, ports
from support.process import Process


@pytest.mark.long
@pytest.mark.seconds(1200)
def test_no_kind_of_message_is_lost(peer, tmp_path):
    options = "--keep", tmp_path / "demo", "--dashboard", ports.free_address()
    demo = Process([gantry.ROOT / "examples/failover/run", *options])
    try:
        assert demo.wait(1100) == 0, demo.tail()
    finally:
        demo.stop(60)
    output = "\n".join(demo.out)
    print(output)
    assert output.count("Longest pause in sends") == 3
    complete = re.findall(r"^(\S+) +([1-9]\d*) +\2 +\d+ +0$", output, re.MULTILINE)
    assert [kind for kind, _ in complete] == ["plain", "timer", "delay-level", "transaction", "pop-retry"]
