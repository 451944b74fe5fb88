"""A test's time limit does not count the installation of a peer. A shell script stands in for the download."""

import time

import pytest
from support import java


@pytest.fixture
def slow_download(tmp_path, monkeypatch):
    script = tmp_path / "rocketmq"
    script.write_text("#!/bin/sh\nsleep 3\n")
    script.chmod(0o755)
    monkeypatch.setattr(java, "SCRIPT", script)


@pytest.mark.seconds(2)
def test_a_download_may_take_longer_than_the_limit_which_then_applies_again(slow_download):
    assert java.setup() is None
    with pytest.raises(TimeoutError, match="more than 2 s"):
        time.sleep(30)
