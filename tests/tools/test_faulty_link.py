"""The relay with which tests put a server at a distance."""

import socket
import time

import pytest
from support.faulty_link import FaultyLink


@pytest.fixture
def ends():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        link = FaultyLink(target=f"127.0.0.1:{listener.getsockname()[1]}", round_trip_s=0.4)
        with link, socket.create_connection(tuple(link.address.split(":"))) as client, listener.accept()[0] as server:
            yield link, client, server


def test_a_response_takes_the_round_trip(ends):
    _, client, server = ends
    start = time.monotonic()
    client.sendall(b"?")
    server.sendall(server.recv(1))
    assert client.recv(1) == b"?"
    assert time.monotonic() - start >= 0.4


def test_data_keeps_its_order_when_the_delay_ends_and_arrives_before_the_close(ends):
    link, client, server = ends
    for number in range(100):
        link.round_trip_s = 0.4 if number < 50 else 0
        client.sendall(bytes([number]))
        time.sleep(0.001)
    client.close()
    assert server.makefile("rb").read() == bytes(range(100))
