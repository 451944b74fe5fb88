"""A TCP relay that can stall its connections, like a cut cable, close them, or rewrite what clients send."""

import contextlib
import socket
import threading


class FaultyLink:
    def __init__(self, rewrite=bytes):
        self.target = None  # "host:port" for new connections.
        self.is_up = threading.Event()
        self.is_up.set()
        self._rewrite = rewrite
        self._clients = []
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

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
        with contextlib.suppress(OSError):
            destination.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(65536):
                self.is_up.wait()
                destination.sendall(rewrite(data))
        with contextlib.suppress(OSError):
            destination.shutdown(socket.SHUT_RDWR)
