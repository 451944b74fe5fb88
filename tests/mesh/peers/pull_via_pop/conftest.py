"""Fixtures for `gantry proxy --pull-via-pop`. A test's `broker` parameter is one of SERVERS."""

import contextlib
import shutil

import pytest
from support import gantry, servers, session
from support.workers import Group

bounded = session.bounded(75)
SERVERS = {"embedded": "embedded_server", "apache": "java_server", "newest": "newest_server"}


@pytest.fixture(scope="module")
def newest_server(tmp_path_factory):
    with servers.java_running(None, tmp_path_factory.mktemp("newest"), version="5.5.1") as server:
        yield server


@pytest.fixture(scope="package")
def embedded_server(binary, tmp_path_factory):
    server = gantry.Broker(binary, tmp_path_factory.mktemp("embedded"))
    yield server
    server.stop()


@pytest.fixture
def broker():
    return "embedded"


@pytest.fixture
def client():
    return "go"


@pytest.fixture
def new_group(request, broker, client, tmp_path):
    if client == "go" and not shutil.which("go"):
        pytest.skip("no Go")

    def create(server=None, **options):
        server = server or request.getfixturevalue(SERVERS[broker])
        return groups.enter_context(Group(server, tmp_path, **options))

    with contextlib.ExitStack() as groups:
        yield create
