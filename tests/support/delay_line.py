"""Delays one direction of a connection as distance does: the order is kept, and data does not wait for earlier data."""

import contextlib
import queue
import socket
import threading
import time

PIECES_MAX = 1024  # With that many on their way, `send` blocks, as with a full TCP window.


class DelayLine:
    def __init__(self, destination):
        self._destination = destination
        self._pieces = queue.Queue(PIECES_MAX)
        self._thread = threading.Thread(target=self._deliver, daemon=True)
        self._thread.start()

    def send(self, data, delay_s):
        self._pieces.put((time.monotonic() + delay_s, data))

    def close(self):
        """Returns when everything has been delivered. The socket stays open."""
        self._pieces.put(None)
        self._thread.join()

    def _deliver(self):
        while piece := self._pieces.get():
            due, data = piece
            if (wait_s := due - time.monotonic()) > 0:
                time.sleep(wait_s)
            try:
                self._destination.sendall(data)
            except OSError:  # Whoever reads from the socket then ends the connection.
                with contextlib.suppress(OSError):
                    self._destination.shutdown(socket.SHUT_RDWR)
