"""Fixtures of the xDS tests."""

import contextlib

import pytest
from support import envoy as stock_envoy


@pytest.fixture(scope="session")
def envoy():
    return stock_envoy.path()


@pytest.fixture
def cleanup():
    with contextlib.ExitStack() as stack:
        yield stack
