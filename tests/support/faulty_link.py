"""A TCP relay that can delay its connections, stall them like a cut cable, close them, or rewrite what clients send."""

import contextlib
import socket
import threading

from .delay_line import DelayLine


class FaultyLink:
    """Listens and connects in the network namespace of the thread that creates it."""

    def __init__(self, rewrite=bytes, *, target=None, round_trip_s=0, host="127.0.0.1", port=0):
        self.target = target  # "host:port" for new connections.
        self.round_trip_s = round_trip_s  # Half of it is added in each direction. It can change at any time.
        self.is_up = threading.Event()
        self.is_up.set()
        self._rewrite = rewrite
        self._clients = []
        self._listener = socket.create_server((host, port))
        self.address = f"{host}:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()
        self.disconnect()

    def close(self):
        self.is_up.set()
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def disconnect(self):
        """Closes the present connections. New ones are still accepted."""
        clients, self._clients = self._clients, []
        for client in clients:
            with contextlib.suppress(OSError):
                client.shutdown(socket.SHUT_RDWR)

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(self._listener.accept()[0],), daemon=True).start()

    def _serve(self, client):
        self._clients.append(client)
        with contextlib.suppress(OSError), client, socket.create_connection(tuple(self.target.split(":"))) as server:
            responses = threading.Thread(target=self._copy, args=(server, client, bytes), daemon=True)
            responses.start()
            self._copy(client, server, self._rewrite)
            responses.join()

    def _copy(self, source, destination, rewrite):
        with contextlib.suppress(OSError), contextlib.closing(DelayLine(destination)) as line:
            destination.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(65536):
                self.is_up.wait()
                line.send(rewrite(data), self.round_trip_s / 2)
        with contextlib.suppress(OSError):
            destination.shutdown(socket.SHUT_RDWR)
