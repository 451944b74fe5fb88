"""Where the servers run: on loopback or on machines of their own, and nearby or at a distance."""

import contextlib

from support import netns, ports, replicas

from . import links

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
        link = ports.free_address()
        links.start(self._stack, {link: address})
        return link


class Broker(replicas.Replica):
    """A distant broker advertises a link that delays, which is open while it runs. Replication bypasses the link."""

    def __init__(self, network, directory, *arguments, env):
        machine, port = network.take_machine(), ports.free(4) + 2
        self._links, self._targets = contextlib.ExitStack(), {}
        host = machine.address if machine else DISTANT_LOOPBACK if network.is_distant else LOOPBACK
        if network.is_distant:
            # Slaves copy the metadata from the second port.
            self._targets = {f"{host}:{number}": f"{LOOPBACK}:{number}" for number in (port, port - 2)}
            arguments = *arguments, f"brokerIP1={host}", f"bindAddress={LOOPBACK}"
        super().__init__(directory, *arguments, port=port, env=env, machine=machine)
        self.address = f"{host}:{port}"

    def start(self):
        if self._targets:
            with self.machine:
                links.start(self._links, self._targets)
        return super().start()

    def kill(self):
        self._links.close()
        super().kill()

    def terminate(self, timeout_s=20):
        with self._links:
            return super().terminate(timeout_s)
