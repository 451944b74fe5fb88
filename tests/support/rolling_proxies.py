"""Proxies of a converted group behind one address, which can be replaced as in a rolling restart."""

import http.client
import json
import signal

from . import balancers, ports


class RollingProxies:
    """`group` is a workers.Group, which also stops the proxies. Clients use `address`."""

    def __init__(self, group, *options, convert=True, executable=None):
        self._group, self._options, self._convert = group, options, convert
        self.executable = executable  # Of the next proxy.
        self._balancer = balancers.Switch(ports.free_address())
        self.address = self._balancer.address
        self.all = []
        self._start()

    @property
    def current(self):
        return self.all[-1]

    def _start(self):
        # With a host name, as in Kubernetes, Java clients send no heartbeat when they reconnect.
        advertised = self.address.replace("127.0.0.1", "localhost")
        options = ("--linger", "35", "--advertise", advertised, *self._options)
        self.all.append(self._group.proxy(*options, convert=self._convert, executable=self.executable))
        self._balancer.target = self.current.address

    def restart(self, convert=None):
        """Returns once the old proxy has no converted consumer left. It can linger for longer."""
        old = self.current
        self._convert = self._convert if convert is None else convert
        self._start()
        old.signal(signal.SIGTERM)

        def has_moved_all():
            try:
                return old.converted_consumers(self._group.name) == 0
            except OSError, http.client.HTTPException, json.JSONDecodeError:  # Its exit can cut off a response.
                return not old.runs()

        self._group.wait(has_moved_all, "end of the hand-over")

    def kill(self):
        old = self.current
        self._start()
        old.kill()

    def wait_for_consumers(self, count):
        self._group.wait(lambda: self.current.converted_consumers(self._group.name) >= count, f"{count} consumers")
