"""What all Python suites share: options, a timeout for each test, and the fixtures of support/servers.py."""

import os
import signal

import pytest
from support import matrix, session
from support.servers import *  # noqa: F403
from support.session import pytest_runtest_teardown, pytest_terminal_summary  # noqa: F401

bounded = session.bounded(900)  # A suite's conftest.py can set a shorter timeout.

# In these files, the "java" cases involve no Gantry code. They only confirm that the tests expect what Apache does.
REFERENCE_FILES = {f"test_{name}.py" for name in ("java_client", "mqadmin", "mqadmin_commands", "redelivery", "tls")}


def pytest_addoption(parser):
    session.pytest_addoption(parser)
    matrix.pytest_addoption(parser)


def pytest_configure(config):
    matrix.pytest_configure(config)
    os.environ["GANTRY_ABORT_ON_INTERNAL_ERROR"] = "1"
    os.environ["GANTRY_NEW_SET_WAIT"] = "0s"  # test_unknown_sets.py tests the default.
    # A background job starts with SIGINT ignored. Its children would inherit that, and ignore a test's Ctrl-C.
    signal.signal(signal.SIGINT, signal.default_int_handler)


@pytest.hookimpl(tryfirst=True)  # before -m selects by marker
def pytest_collection_modifyitems(config, items):
    for item in items:
        parameters = item.callspec.params.values() if hasattr(item, "callspec") else ()
        if item.path.name in REFERENCE_FILES and "java" in parameters:
            item.add_marker(pytest.mark.long)
    session.leave_out_long(config, items)
