"""Stock load balancers in front of gRPC servers. Each takes the servers in turn."""

import asyncio
import contextlib
import dataclasses
import os
import shutil
import socket
import threading

from . import ports, wire
from .process import Process

NGINX = """daemon off; master_process off; pid nginx.pid; error_log stderr;
events {{ worker_connections 4096; }}
http {{
  access_log off;
  client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi;
  uwsgi_temp_path uwsgi; scgi_temp_path scgi;
  grpc_read_timeout 1h; grpc_send_timeout 1h; client_body_timeout 1h; client_max_body_size 0;
  upstream servers {{ {servers} }}
  server {{ listen {listen} http2; location / {{ grpc_pass grpc://servers; }} }}
}}
"""
HAPROXY = """global
  stats socket ipv4@{admin} level admin
  maxconn 1000
defaults
  mode tcp
  timeout connect 5s
  timeout client 1h
  timeout server 1h
  option redispatch 1
listen servers
  bind {listen}
  balance roundrobin
{servers}
"""


def _accepts(address):
    host, port = address.split(":")
    with socket.create_connection((host, int(port)), 5):
        return True


@contextlib.contextmanager
def _running(name, arguments, address):
    process = Process([shutil.which(name, path=os.environ["PATH"] + ":/usr/sbin") or name, *arguments])
    try:
        wire.wait_until(lambda: _accepts(address), 30, name)
        yield process
    finally:
        process.kill()


@contextlib.contextmanager
def nginx(directory, *servers):
    """It opens a connection for each call, so one client's calls reach every server."""
    listen, config = ports.free_address(), directory / "nginx.conf"
    config.write_text(NGINX.format(listen=listen, servers=" ".join(f"server {it.endpoint};" for it in servers)))
    with _running("nginx", ("-e", "stderr", "-p", directory, "-c", config), listen) as process:
        yield dataclasses.replace(servers[0], endpoint=listen, process=process)


@contextlib.contextmanager
def haproxy(directory, *servers):
    """A TCP balancer. `process.reset()` of the result closes all connections."""
    listen, admin, config = ports.free_address(), ports.free_address(), directory / "haproxy.cfg"
    lines = "\n".join(f"  server s{n} {it.endpoint}" for n, it in enumerate(servers))
    config.write_text(HAPROXY.format(listen=listen, admin=admin, servers=lines))

    def reset():
        host, port = admin.split(":")
        with socket.create_connection((host, int(port)), 5) as control:
            control.sendall(
                f"{';'.join(f'shutdown sessions server servers/s{n}' for n in range(len(servers)))}\n".encode()
            )
            control.recv(4096)

    with _running("haproxy", ("-db", "-f", config), admin) as process:
        process.reset = reset
        yield dataclasses.replace(servers[0], endpoint=listen, process=process)


class Switch:
    """A TCP relay on its own thread. New connections go to `target`, which may change."""

    def __init__(self, address):
        self.address, self.target = address, None
        self._loop = asyncio.new_event_loop()
        threading.Thread(target=self._loop.run_forever, daemon=True).start()
        host, port = address.split(":")
        asyncio.run_coroutine_threadsafe(asyncio.start_server(self._relay, host, int(port)), self._loop).result(10)

    async def _relay(self, reader, writer):
        host, port = self.target.split(":")
        try:
            target_reader, target_writer = await asyncio.open_connection(host, int(port))
        except OSError:
            writer.close()
            return

        async def copy(source, sink):
            with contextlib.suppress(ConnectionError):
                while data := await source.read(65536):
                    sink.write(data)
                    await sink.drain()
            sink.close()

        await asyncio.gather(copy(reader, target_writer), copy(target_reader, writer))
