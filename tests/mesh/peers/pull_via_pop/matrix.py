"""Parametrizes a test by broker and client."""

import pytest


def peers(*quick, clients=("java", "go"), brokers=("apache", "embedded")):
    """Every combination. Those not listed in `quick`, as "broker-client", are marked long."""
    cases = [
        pytest.param(broker, client, marks=() if f"{broker}-{client}" in quick else pytest.mark.long)
        for broker in brokers
        for client in clients
    ]
    return pytest.mark.parametrize(("broker", "client"), cases)
