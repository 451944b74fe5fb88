"""Where the servers run: on loopback or on machines of their own, and nearby or at a distance."""

import contextlib

from support import netns, ports, replicas
from support.faulty_link import FaultyLink

ROUND_TRIP_S = 0.03
LOOPBACK, DISTANT_LOOPBACK = "127.0.0.1", "127.0.0.2"


class Network:
    """With machines, this thread and all that it starts move to their hub, from which nothing can be downloaded."""

    def __init__(self, stack, is_distant, machines):
        self.is_distant, self._stack = is_distant, stack
        self.host, self._unused = LOOPBACK, []  # All but the brokers listen on `host`.
        if machines:
            self._bridge = stack.enter_context(contextlib.closing(netns.Network(machines)))
            self.host, self._unused = stack.enter_context(self._bridge.hub).address, list(self._bridge.machines)
        self.hosts = {LOOPBACK, DISTANT_LOOPBACK, self.host, *(machine.address for machine in self._unused)}

    def take_machine(self):
        """None on loopback."""
        return None if self.host == LOOPBACK else self._unused.pop(0)

    def cut(self, machine):
        self._bridge.cut(machine)

    def path_to(self, address):
        """The address at which clients reach that server."""
        if not self.is_distant:
            return address
        return self._stack.enter_context(FaultyLink(target=address, round_trip_s=ROUND_TRIP_S)).address


class Broker(replicas.Replica):
    """A distant broker advertises a link that delays, which is open while it runs. Replication bypasses the link."""

    def __init__(self, network, directory, *arguments, env):
        machine, port = network.take_machine(), ports.free(4) + 2
        self._links, self._linked_ports = contextlib.ExitStack(), ()
        self._host = machine.address if machine else DISTANT_LOOPBACK if network.is_distant else LOOPBACK
        if network.is_distant:
            self._linked_ports = port, port - 2  # Slaves copy the metadata from the second one.
            arguments = *arguments, f"brokerIP1={self._host}", f"bindAddress={LOOPBACK}"
        super().__init__(directory, *arguments, port=port, env=env, machine=machine)
        self.address = f"{self._host}:{port}"

    def start(self):
        with self.machine:
            for port in self._linked_ports:
                link = FaultyLink(target=f"{LOOPBACK}:{port}", round_trip_s=ROUND_TRIP_S, host=self._host, port=port)
                self._links.enter_context(link)
        return super().start()

    def kill(self):
        self._links.close()
        super().kill()

    def terminate(self, timeout_s=20):
        with self._links:
            return super().terminate(timeout_s)
