"""The `dns` fixture. Import it into a test module."""

import contextlib

import pytest

from .dns import Dns, lacking


@pytest.fixture(name="dns")
def dns_fixture(tmp_path, monkeypatch):
    """Every Gantry process that the test starts through `gantry.path()` uses this server."""
    if reason := lacking():
        pytest.skip(reason)
    with contextlib.closing(Dns(tmp_path)) as server:
        monkeypatch.setenv("GANTRY", str(server.executable))
        yield server
