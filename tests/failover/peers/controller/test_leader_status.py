"""A script may wait for a leader in the status, and then send its request."""

import json

from support import ports, replicas, wire
from support.controller_node import STATUS, ControllerNode
from support.waiting import eventually

RESTARTS = 25


def leads_once_its_status_says_so(node):
    with eventually(lambda: wire.Connection(node.address), "connection") as connection:
        eventually(lambda: json.loads(connection.call(STATUS).body)["leader"], "leader", every_s=0)
        return connection.call(replicas.METADATA).fields["isLeader"] == "true"


def test_the_status_names_no_leader_that_does_not_serve_yet(tmp_path):
    address = ports.free_address()
    with ControllerNode(address, "--peers", f"n0-{address}", "--data", tmp_path) as node:
        for restart in range(RESTARTS):
            assert leads_once_its_status_says_so(node), f"after {restart} restarts"
            node.terminate()
            node.start()
