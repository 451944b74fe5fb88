"""Mocks of Amazon MSK's login, STS and the EKS Pod Identity agent, all on loopback and with made-up keys."""

import base64
import contextlib
import datetime
import hashlib
import hmac
import http.server
import json
import socket
import socketserver
import ssl
import struct
import threading
import time
import urllib.parse

STATIC_KEY_ID, STATIC_SECRET = "AKIDEXAMPLE", "fake/secret+key"
SASL_HANDSHAKE, API_VERSIONS, SASL_AUTHENTICATE = 17, 18, 36
SASL_AUTHENTICATION_FAILED = 58


@contextlib.contextmanager
def serving(server):
    with server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


class Aws(http.server.ThreadingHTTPServer):
    """STS at / and the Pod Identity agent at /v1/credentials."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), AwsRequest)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.reset()

    def reset(self):
        self.keys = {STATIC_KEY_ID: {"secret": STATIC_SECRET, "token": None, "identity": "static", "ends": 2**32}}
        self.pod_token = "first-pod-token"
        self.lifetime_s = 3600
        self.sts_region = "eu-west-1"
        self.failures = []  # (status, error code) of the next responses
        self.logins = []  # (identity, access key id) of each accepted login to the broker

    def issue(self, identity):
        key_id = f"ASIA{len(self.keys)}"
        ends = int(time.time()) + self.lifetime_s
        key = self.keys[key_id] = {
            "secret": f"s/{key_id}+",
            "token": f"t+{key_id}/=",
            "identity": identity,
            "ends": ends,
        }
        expiration = datetime.datetime.fromtimestamp(ends, datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        return {
            "AccessKeyId": key_id,
            "SecretAccessKey": key["secret"],
            "SessionToken": key["token"],
            "Expiration": expiration,
        }

    def signer_of(self, host, query, service):
        """The access key id that signed a presigned GET request, or None."""
        fields = {name: value for name, value in query.items() if name not in ("X-Amz-Signature", "User-Agent")}
        key_id, _, scope = fields["X-Amz-Credential"].partition("/")
        key = self.keys.get(key_id)
        if not key or key["token"] != fields.get("X-Amz-Security-Token") or time.time() > key["ends"]:
            return None
        encoded = urllib.parse.urlencode(sorted(fields.items()), quote_via=urllib.parse.quote)
        request = f"GET\n/\n{encoded}\nhost:{host}\n\nhost\n{hashlib.sha256().hexdigest()}"
        signed = f"AWS4-HMAC-SHA256\n{fields['X-Amz-Date']}\n{scope}\n{hashlib.sha256(request.encode()).hexdigest()}"
        region = self.sts_region if service == "sts" else "eu-west-1"
        signature = f"AWS4{key['secret']}".encode()
        for part in (fields["X-Amz-Date"][:8], region, service, "aws4_request", signed):
            signature = hmac.digest(signature, part.encode(), "sha256")
        return key_id if signature.hex() == query["X-Amz-Signature"] else None


class AwsRequest(http.server.BaseHTTPRequestHandler):
    def respond(self, status, body):
        if self.server.failures:
            status, code = self.server.failures.pop(0)
            body = f"<Error><Code>{code}</Code></Error>"
        self.send_response(status)
        self.end_headers()
        self.wfile.write(body.encode())

    def respond_as_sts(self, identity):
        if not identity:
            return self.respond(403, f"<Error><Code>AccessDenied</Code><Message>{self.path}</Message></Error>")
        fields = "".join(f"<{name}>{value}</{name}>" for name, value in self.server.issue(identity).items())
        return self.respond(200, f"<Result><Credentials>{fields}</Credentials></Result>")

    def do_POST(self):
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        valid = (form["Action"], form["WebIdentityToken"]) == ("AssumeRoleWithWebIdentity", self.server.pod_token)
        self.respond_as_sts(valid and form["RoleArn"])

    def do_GET(self):
        if self.path == "/v1/credentials":
            if self.headers["Authorization"] != self.server.pod_token:
                return self.respond(401, "")
            issued = self.server.issue("pod")
            issued["Token"] = issued.pop("SessionToken")
            return self.respond(200, json.dumps(issued))
        query = dict(urllib.parse.parse_qsl(self.path.removeprefix("/?")))
        key_id = query["Action"] == "AssumeRole" and self.server.signer_of(self.headers["Host"], query, "sts")
        return self.respond_as_sts(key_id and f"{self.server.keys[key_id]['identity']} as {query['RoleArn']}")


class MskGateway(socketserver.ThreadingTCPServer):
    """Terminates TLS and checks MSK tokens in front of a plaintext listener. A session ends with its credentials."""

    daemon_threads = True
    allow_reuse_address = True

    def __init__(self, port, broker_port, aws, certificate, key):
        super().__init__(("127.0.0.1", port), MskSession)
        self.broker_port = broker_port
        self.aws = aws
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(certificate, key)


def read_frame(stream):
    size = stream.read(4)
    if len(size) < 4:
        raise ConnectionError
    return stream.read(int.from_bytes(size))


def write_frame(stream, frame):
    stream.write(len(frame).to_bytes(4) + frame)
    stream.flush()


class MskSession(socketserver.BaseRequestHandler):
    ends = 0

    def handle(self):
        with (
            contextlib.suppress(OSError),
            self.server.tls.wrap_socket(self.request, server_side=True) as tls,
            socket.create_connection(("127.0.0.1", self.server.broker_port)) as upstream,
            tls.makefile("rwb") as client,
            upstream.makefile("rwb") as broker,
        ):
            while True:
                request = read_frame(client)
                api, version, correlation = struct.unpack_from(">hh4s", request)
                if api == SASL_HANDSHAKE:
                    write_frame(client, correlation + struct.pack(">hih", 0, 1, 11) + b"OAUTHBEARER")
                elif api == SASL_AUTHENTICATE:
                    error = 0 if self.log_in(request) else SASL_AUTHENTICATION_FAILED
                    write_frame(
                        client, correlation + struct.pack(">hh6si", error, 6, b"denied", 0) + bytes(8 * version)
                    )
                elif api == API_VERSIONS or time.time() < self.ends:
                    write_frame(broker, request)
                    write_frame(client, read_frame(broker))
                else:
                    return

    def log_in(self, request):
        token = request.partition(b"auth=Bearer ")[2].partition(b"\x01")[0]
        url = urllib.parse.urlsplit(base64.urlsafe_b64decode(token + b"==").decode())
        query = dict(urllib.parse.parse_qsl(url.query))
        aws = self.server.aws
        key_id = query["Action"] == "kafka-cluster:Connect" and aws.signer_of(url.netloc, query, "kafka-cluster")
        if key_id:
            self.ends = aws.keys[key_id]["ends"]
            aws.logins.append((aws.keys[key_id]["identity"], key_id))
        return key_id
