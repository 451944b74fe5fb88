"""TLS, mTLS, each SASL mechanism and ACLs, against a broker with a listener for each."""

import base64
import contextlib
import copy
import http.server
import json
import os
import shutil
import ssl
import subprocess
import time
import urllib.parse
import urllib.request
from pathlib import Path

import pytest
from aws_mocks import STATIC_KEY_ID, STATIC_SECRET, Aws, MskGateway, serving
from confluent_kafka import admin
from gantry_process import Gantry, scrape
from harness.certificates import Authority
from kafka_broker import Broker, results
from kdc import REALM, Realm
from local_kafka import free_ports
from support import ports as reserved
from support.shifted_clock import ShiftedClock
from support.waiting import eventually

PASSWORD = "correct-horse"
PROTOCOLS = {
    "TLS": "SSL",
    "OLDTLS": "SSL",
    "MTLS": "SSL",
    "SASL": "SASL_PLAINTEXT",
    "SASLTLS": "SASL_SSL",
    "KERBEROS": "SASL_PLAINTEXT",
    "MSK": "PLAINTEXT",
}
LOGIN_MODULES = {
    "plain": f'plain.PlainLoginModule required user_reader="{PASSWORD}"',
    "scram-sha-256": "scram.ScramLoginModule required",
    "scram-sha-512": "scram.ScramLoginModule required",
    "oauthbearer": 'oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="broker"',
}


@pytest.fixture(scope="module")
def ca(tmp_path_factory):
    return Authority(tmp_path_factory.mktemp("ca"), "ca")


@pytest.fixture(scope="module")
def realm(tmp_path_factory):
    with Realm(tmp_path_factory.mktemp("realm")).running() as running:
        yield running


@pytest.fixture(scope="module")
def aws_server():
    with serving(Aws()) as server:
        yield server


@pytest.fixture
def aws(aws_server):
    aws_server.reset()
    return aws_server


@pytest.fixture(scope="module")
def gantry(tmp_path_factory, aws_server):
    """Sees none of this machine's AWS credentials, and no STS but the mock."""
    gantry = Gantry(tmp_path_factory.mktemp("gantry"))
    gantry.env = {name: value for name, value in gantry.env.items() if not name.startswith(("AWS_", "KRB5"))}
    gantry.env |= dict.fromkeys(("AWS_ENDPOINT_URL_STS", "AWS_CONTAINER_SERVICE_ENDPOINT"), aws_server.url)
    gantry.env["KRB5_CONFIG"] = os.devnull
    return gantry


def with_environment(gantry, **variables):
    other = copy.copy(gantry)
    other.env = gantry.env | {name: str(value) for name, value in variables.items()}
    return other


@pytest.fixture(scope="module")
def broker(tmp_path_factory, ca, realm, aws_server):
    """Group `orders` has a lag of 6. `broker.at` has the address of each listener."""
    broker = Broker(tmp_path_factory.mktemp("secure"))
    protocols = {"PLAINTEXT": "PLAINTEXT", "CONTROLLER": "PLAINTEXT", **PROTOCOLS}
    ports = [broker.port, broker.controller_port]
    ports += [reserved.free(1) for _ in PROTOCOLS]
    broker.at = {listener: f"127.0.0.1:{port}" for listener, port in zip(protocols, ports, strict=False)}
    certificate, key = ca.issue("broker", "/CN=broker", "IP:127.0.0.1,DNS:kafka.invalid")
    keystore = broker.directory / "keystore.pem"
    keystore.write_bytes(subprocess.check_output(["openssl", "pkey", "-in", key]) + certificate.read_bytes())
    listeners = ",".join(f"{listener}://{address}" for listener, address in broker.at.items())
    gateway = MskGateway(reserved.free(1), ports[-1], aws_server, certificate, key)
    broker.at["MSK"] = f"127.0.0.1:{gateway.server_address[1]}"
    service = "kafka/127.0.0.1"
    broker.settings = {
        "listeners": listeners,
        "advertised.listeners": ",".join(f"{listener}://{address}" for listener, address in broker.at.items()),
        "listener.security.protocol.map": ",".join(map(":".join, protocols.items())),
        "ssl.keystore.type": "PEM",
        "ssl.keystore.location": keystore,
        "ssl.truststore.type": "PEM",
        "ssl.truststore.location": ca.certificate,
        "listener.name.oldtls.ssl.enabled.protocols": "TLSv1.2",
        "listener.name.mtls.ssl.client.auth": "required",
        "sasl.enabled.mechanisms": ",".join(LOGIN_MODULES).upper(),
        "listener.name.sasl.oauthbearer.connections.max.reauth.ms": 3_600_000,  # sessions end with their token
        "sasl.kerberos.service.name": "kafka",
        "listener.name.kerberos.sasl.enabled.mechanisms": "GSSAPI",
        "listener.name.kerberos.gssapi.sasl.jaas.config": kerberos_login(service, realm.keytab("broker", service)),
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:ANONYMOUS",
    }
    for listener in ("sasl", "sasltls"):
        for mechanism, module in LOGIN_MODULES.items():
            setting = f"listener.name.{listener}.{mechanism}.sasl.jaas.config"
            broker.settings[setting] = f"org.apache.kafka.common.security.{module};"
    with contextlib.ExitStack() as running:
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("KAFKA_OPTS", f"-Djava.security.krb5.conf={realm.config}")
            running.enter_context(broker)
        running.enter_context(serving(gateway))
        for mechanism in (admin.ScramMechanism.SCRAM_SHA_256, admin.ScramMechanism.SCRAM_SHA_512):
            user = admin.UserScramCredentialUpsertion(
                "reader", admin.ScramCredentialInfo(mechanism, 4096), PASSWORD.encode()
            )
            results(broker.admin.alter_user_scram_credentials([user]))
        allow(broker, "describe", "group", "orders")
        allow(broker, "read", "topic", "orders")
        broker.backlog("orders", [10], [4])
        yield broker


def kerberos_login(principal, keytab):
    options = f'useKeyTab=true storeKey=true keyTab="{keytab}" principal="{principal}@{REALM}"'
    return f"com.sun.security.auth.module.Krb5LoginModule required {options};"


def allow(broker, operation, kind, name):
    users = ["User:reader", "User:CN=reader"]
    results(
        broker.admin.create_acls(
            [admin.AclBinding(kind, name, "literal", user, "*", operation, "allow") for user in users]
        )
    )


def token(lifetime_s):
    """An unsigned JWT, which the broker's default validator accepts."""
    parts = [{"alg": "none"}, {"sub": "reader", "iat": time.time() - 100, "exp": time.time() + lifetime_s}]
    return "".join(base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=") + "." for part in parts)


def assert_complete(reading):
    assert (reading["lag"], reading["unknown"]) == (6, [])


def test_tls_verifies_the_broker(broker, gantry, ca, tmp_path):
    address = broker.at["TLS"]
    assert_complete(gantry.lag(address, "orders", "--tls-ca", ca.certificate))
    assert_complete(gantry.lag(address, "orders", "--tls", "--tls-insecure"))
    assert "verify failed" in gantry.lag_error(address, "orders", "--tls-ca", Authority(tmp_path, "other").certificate)
    assert "verify failed" in gantry.lag_error(
        address.replace("127.0.0.1", "localhost"), "orders", "--tls-ca", ca.certificate
    )


def test_mtls(broker, gantry, scaler, ca):
    certificate, key = ca.issue("reader", "/CN=reader")
    arguments = [broker.at["MTLS"], "orders", "--tls-ca", ca.certificate]
    assert_complete(gantry.lag(*arguments, "--tls-cert", certificate, "--tls-key", key))
    assert broker.at["MTLS"] in gantry.lag_error(*arguments)
    encrypted = subprocess.check_output(
        ["openssl", "pkey", "-in", key, "-aes256", "-passout", f"pass:{PASSWORD}"], text=True
    )
    pems = {"ca": ca.certificate.read_text(), "cert": certificate.read_text(), "keyFromEnv": encrypted}
    assert scaler.trigger(broker.at["MTLS"], "orders", tls="enable", keyPasswordFromEnv=PASSWORD, **pems).value() == 6


@pytest.mark.parametrize("mechanism", ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"])
def test_password_mechanisms(broker, ca, tmp_path, mechanism):
    gantry = Gantry(tmp_path)
    login = ["orders", "--sasl", mechanism, "--username", "reader"]
    file = tmp_path / "password"
    file.write_text(PASSWORD + "\n")
    assert_complete(gantry.lag(broker.at["SASL"], *login, GANTRY_KAFKA_PASSWORD=PASSWORD))
    assert_complete(gantry.lag(broker.at["SASLTLS"], *login, "--tls-ca", ca.certificate, "--password-file", file))
    file.write_text(PASSWORD + "\r\n", "utf-16")  # As Windows PowerShell writes it.
    assert_complete(gantry.lag(broker.at["SASL"], *login, "--password-file", file))
    error = gantry.lag_error(broker.at["SASL"], *login, GANTRY_KAFKA_PASSWORD="wrong-horse")
    assert "authentication failed" in error
    assert "horse" not in error


def test_the_scaler_logs_in_with_scram(broker, scaler):
    value = scaler.trigger(
        broker.at["SASL"], "orders", sasl="scram_sha512", username="reader", passwordFromEnv=PASSWORD
    ).value()
    assert value == 6


def test_a_wrong_password_does_not_share_the_readings_of_the_right_one(broker, scaler):
    login = {"sasl": "plaintext", "username": "reader"}
    assert scaler.trigger(broker.at["SASL"], "orders", passwordFromEnv=PASSWORD, **login).value() == 6
    assert "authentication failed" in scaler.trigger(broker.at["SASL"], "orders", passwordFromEnv="x", **login).active()


def test_a_rotated_token_file_in_named_credentials(broker, gantry, tmp_path):
    file = tmp_path / "token"
    file.write_text(token(-10))
    named = {"parameters": {"sasl": "oauthbearer", "oauthTokenFile": str(file)}, "addresses": [broker.at["SASL"]]}
    with gantry.scaler(credentials={"clusters": {"shop": named}}) as scaler:
        trigger = scaler.trigger(broker.at["SASL"], "orders", credentials="shop")
        assert "has expired" in trigger.value()
        file.write_text(token(600) + "\n")
        eventually(lambda: trigger.value() == 6)
    assert_complete(gantry.lag(broker.at["SASL"], "orders", "--sasl", "OAUTHBEARER", "--oauth-token-file", file))


class TokenEndpoint(http.server.BaseHTTPRequestHandler):
    """Takes the client secret in the Authorization header at /token, and in the body at /form."""

    def do_POST(self):
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        client = base64.b64decode(self.headers.get("Authorization", "").removeprefix("Basic ")).decode()
        if self.path == "/form":
            client = f"{form.pop('client_id', '')}:{form.pop('client_secret', '')}"
        valid = (client, form) == (f"reader:{PASSWORD}", {"grant_type": "client_credentials", "scope": "a b"})
        lifetime_s = self.server.lifetime_s
        body = json.dumps({"access_token": token(lifetime_s), "expires_in": lifetime_s}).encode()
        self.send_response(200 if valid and lifetime_s else 401)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


@pytest.mark.parametrize(("lifetime_s", "readings"), [(600, 1), pytest.param(6, 75, marks=pytest.mark.long)])
def test_tokens_from_an_endpoint_are_renewed(broker, scaler, lifetime_s, readings):
    with serving(http.server.HTTPServer(("127.0.0.1", 0), TokenEndpoint)) as server:
        server.lifetime_s = lifetime_s
        url = f"http://127.0.0.1:{server.server_port}/token"
        login = {
            "sasl": "oauthbearer",
            "username": "reader",
            "scopes": "a,b",
            "oauthTokenEndpointUri": url,
            "oauthExtensions": "cluster=x",
        }
        for _ in range(readings):
            assert scaler.trigger(broker.at["SASL"], "orders", passwordFromEnv=PASSWORD, **login).value() == 6
            time.sleep(0.2)
        assert "HTTP status 401" in scaler.trigger(broker.at["SASL"], "orders", passwordFromEnv="x", **login).value()


def test_no_login_with_an_expired_token(broker, tmp_path, name):
    """librdkafka logs in again by itself when a session ends, also on an idle handle."""
    broker.backlog(name, [10], [4])
    allow(broker, "describe", "group", name)
    allow(broker, "read", "topic", name)

    def failed_logins():
        return (broker.directory / "broker.log").read_text().count("Failed authentication")

    with (
        serving(http.server.HTTPServer(("127.0.0.1", 0), TokenEndpoint)) as server,
        Gantry(tmp_path).scaler() as scaler,
    ):
        server.lifetime_s = lifetime_s = 6
        login = {"sasl": "oauthbearer", "username": "reader", "passwordFromEnv": PASSWORD, "scopes": "a,b"}
        url = f"http://127.0.0.1:{server.server_port}/token"
        trigger = scaler.trigger(broker.at["SASL"], name, oauthTokenEndpointUri=url, lagSecondsThreshold="9", **login)
        before = failed_logins()
        eventually(lambda: trigger.value() == 6)
        broker.commit(name, name, [10])
        time.sleep(lifetime_s + 2)  # every handle is idle
        assert trigger.value() == 0
        server.lifetime_s = 0  # the endpoint refuses
        time.sleep(lifetime_s + 2)
        assert "OAuth token endpoint: HTTP status 401" in trigger.value()
        assert "closing a Kafka connection: OAuth token endpoint" in next(tmp_path.glob("*.log")).read_text()
        server.lifetime_s = 600
        eventually(lambda: trigger.value() == 0)
        assert failed_logins() == before


def test_each_missing_permission_is_named(broker, gantry, name):
    broker.backlog(name, [10], [4])

    def output():
        login = ["--bootstrap-server", broker.at["SASL"], "--sasl", "PLAIN", "--username", "reader"]
        done = gantry.run("lag", *login, "-g", name, "-t", name, "-o", "json", GANTRY_KAFKA_PASSWORD=PASSWORD)
        return done.stdout + done.stderr

    assert "not authorized for the group" in output()
    allow(broker, "describe", "group", name)
    eventually(lambda: "lacks Describe permission" in output())
    allow(broker, "describe", "topic", name)
    eventually(lambda: "record ages need Read" in output())
    reading = json.loads(output())
    assert (reading["lag"], reading["oldest_age_ms"]) == (6, None)


def test_a_forbidden_topic_never_counts_as_empty(broker, tmp_path, name):
    hidden, removed = f"{name}.hidden", f"{name}.removed"
    broker.backlog(name, [5], [5])
    broker.backlog(hidden, [5])
    for kind, resource in (("group", name), ("topic", name), ("topic", removed)):
        allow(broker, "describe", kind, resource)
    clock, gantry = ShiftedClock(tmp_path), Gantry(tmp_path)
    gantry.env |= clock.environment
    login = {"sasl": "plaintext", "username": "reader", "passwordFromEnv": PASSWORD, "dailyVisit": "false"}
    with gantry.scaler() as scaler:
        with_hidden, with_removed = (
            scaler.trigger(broker.at["SASL"], name, topic=f"{name},{other}", **login) for other in (hidden, removed)
        )
        eventually(lambda: f"{removed} does not exist" in str(with_removed.value()))
        assert f"{hidden} does not exist" in with_hidden.value()
        clock.set(61 * 60)
        eventually(lambda: with_removed.value() == 0)
        assert f"{hidden} does not exist" in with_hidden.value()


def test_up_scales_a_keda_manifest_from_zero_and_back(broker, gantry):
    allow(broker, "describe", "group", "payments")
    allow(broker, "read", "topic", "payments")
    broker.backlog("payments", [0], [0])
    broker.begin_transaction("payments", [50]).commit_transaction()
    [port] = free_ports(1)
    manifest = Path(__file__).with_name("sasl_manifest.yaml")
    with gantry.server(
        port, "up", "-f", manifest, "--bootstrap-server", broker.at["SASL"], "--http", f"127.0.0.1:{port}"
    ):

        def replicas():
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/api/state", timeout=30) as response:
                return json.load(response)["totals"]["replicas"]

        eventually(replicas, "replica")
        broker.commit("payments", "payments", [50])
        eventually(lambda: replicas() == 0, "scale to zero")


def test_values_are_trimmed_as_in_keda(broker, scaler):
    login = {"sasl": "plaintext\n", "username": "reader\n", "passwordFromEnv": PASSWORD + "\r\n"}
    assert scaler.trigger(broker.at["SASL"] + "\n", "orders", consumerGroup="orders ", **login).value() == 6


def test_up_takes_the_apache_kafka_trigger_and_a_kind_in_lower_case(gantry, tmp_path):
    text = Path(__file__).with_name("sasl_manifest.yaml").read_text()
    changed = text.replace("type: kafka", "type: apache-kafka").replace(
        "scaleTargetRef: {", "scaleTargetRef: {kind: deployment, "
    )
    assert ("apache-kafka" in changed, "kind: deployment" in changed) == (True, True)
    done = gantry.run("up", "--check", "-f", write(tmp_path / "manifest.yaml", changed))
    assert done.returncode == 0, done.stderr


def test_the_triggers_ca_adds_to_the_systems_but_the_flag_replaces_it(broker, gantry, ca, tmp_path):
    other = Authority(tmp_path, "other").certificate
    gantry = with_environment(gantry, SSL_CERT_FILE=ca.certificate)
    with gantry.scaler() as scaler:
        assert scaler.trigger(broker.at["TLS"], "orders", tls="enable", ca=other.read_text()).value() == 6
    assert "verify failed" in gantry.lag_error(broker.at["TLS"], "orders", "--tls-ca", other)


def test_the_systems_ca_can_be_named_in_the_environment_or_as_a_directory(broker, gantry, ca, tmp_path):
    address = broker.at["TLS"]
    assert "verify failed" in gantry.lag_error(address, "orders", "--tls")
    assert_complete(gantry.lag(address, "orders", "--tls", SSL_CERT_FILE=ca.certificate))
    shutil.copy(ca.certificate, tmp_path / "ca.pem")
    openssl("rehash", tmp_path)
    assert_complete(gantry.lag(address, "orders", "--tls", SSL_CERT_DIR=tmp_path))
    file = write(tmp_path / "file", f"security.protocol=SSL\nssl.ca.location={tmp_path}")
    assert_complete(gantry.lag(address, "orders", "--command-config", file))


def test_tls_13_can_be_required(broker, gantry, ca, tmp_path):
    text = f"security.protocol=SSL\nssl.ca.location={ca.certificate}\nssl.enabled.protocols=TLSv1.3"
    file = write(tmp_path / "file", text)
    assert_complete(gantry.lag(broker.at["TLS"], "orders", "--command-config", file))
    assert "handshake" in gantry.lag_error(broker.at["OLDTLS"], "orders", "--command-config", file)
    assert_complete(gantry.lag(broker.at["OLDTLS"], "orders", "--command-config", write(file, text + ",TLSv1.2")))


def openssl(*arguments):
    return subprocess.run(["openssl", *arguments], check=True, capture_output=True, text=True).stdout


@pytest.fixture(scope="module")
def stores(tmp_path_factory, ca):
    """The files of a client whose certificate comes from an intermediate CA, which the broker does not know."""
    directory = tmp_path_factory.mktemp("stores")
    middle = Authority(directory, "middle")
    signed = openssl(
        "x509",
        "-in",
        middle.certificate,
        "-CA",
        ca.certificate,
        "-CAkey",
        ca.key,
        "-days",
        "2",
        "-clrext",
        "-extfile",
        write(directory / "ca.ext", "basicConstraints=critical,CA:true"),
    )
    middle.certificate.write_text(signed)
    certificate, key = middle.issue("reader", "/CN=reader")
    chain = write(directory / "chain.pem", certificate.read_text() + signed)
    encrypted = openssl("pkey", "-in", key, "-aes256", "-passout", f"pass:{PASSWORD}")
    write(directory / "encrypted.key", encrypted)
    write(directory / "keystore.pem", encrypted + chain.read_text())
    openssl(
        "pkcs12", "-export", "-in", chain, "-inkey", key, "-passout", f"pass:{PASSWORD}", "-out", directory / "user.p12"
    )
    for file, kind in (("ca.p12", "PKCS12"), ("ca.jks", "JKS")):
        store = ["-keystore", directory / file, "-storetype", kind, "-storepass", PASSWORD]
        subprocess.run(["keytool", "-importcert", "-noprompt", "-file", ca.certificate, *store], check=True)
    shutil.copy(ca.certificate, directory / "ca.pem")
    return directory


def write(path, text):
    path.write_text(text)
    return path


def test_a_certificate_chain_and_an_encrypted_key(broker, gantry, stores):
    files = ["--tls-ca", stores / "ca.pem", "--tls-cert", stores / "chain.pem", "--tls-key", stores / "encrypted.key"]
    assert_complete(gantry.lag(broker.at["MTLS"], "orders", *files, GANTRY_KAFKA_KEY_PASSWORD=PASSWORD))
    both = ["--tls-cert", stores / "keystore.pem", "--tls-key", stores / "keystore.pem"]
    password = ["--tls-key-password-file", write(stores / "password", PASSWORD + "\n")]
    assert_complete(gantry.lag(broker.at["MTLS"], "orders", *files[:2], *both, *password))
    done = gantry.run("lag", "--bootstrap-server", broker.at["MTLS"], "-g", "orders", *files)
    assert (done.returncode, "encrypted, and its password is missing" in done.stderr) == (2, True)


TRUSTSTORE = f"ssl.truststore.location=ca.p12\nssl.truststore.password={PASSWORD}\n"
PKCS12_CLIENT = f"security.protocol=SSL\n{TRUSTSTORE}ssl.keystore.location=user.p12\nssl.keystore.password={PASSWORD}\n"
PEM_TRUSTSTORE = "ssl.truststore.type=PEM\nssl.truststore.location=ca.pem\n"
PLAIN_CLIENT = f"""\
security.protocol=SASL_SSL
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \\
  username="reader" password='{PASSWORD}';
{TRUSTSTORE}session.timeout.ms=45000
"""


def test_command_config_with_each_kind_of_store(broker, gantry, stores):
    inline = {
        "truststore.certificates": "ca.pem",
        "keystore.certificate.chain": "chain.pem",
        "keystore.key": "encrypted.key",
    }
    continued = "".join(
        f"ssl.{setting}=" + " \\\n".join((stores / file).read_text().splitlines()) + "\n"
        for setting, file in inline.items()
    )
    pem_client = f"security.protocol=SSL\nssl.keystore.type=PEM\nssl.key.password={PASSWORD}\n"
    for text in (
        PKCS12_CLIENT,
        pem_client + PEM_TRUSTSTORE + "ssl.keystore.location=keystore.pem",
        pem_client + continued,
    ):
        assert_complete(gantry.lag(broker.at["MTLS"], "orders", "--command-config", write(stores / "mtls", text)))


def test_command_config_selects_kafka_and_lists_what_it_ignores(broker, gantry, stores):
    file = write(stores / "with space", f"bootstrap.servers={broker.at['SASLTLS']}\n{PLAIN_CLIENT}")
    for command in ("lag", "doctor"):
        done = gantry.run(command, "--command-config", file, "-g", "orders")
        assert (done.returncode, done.stderr.count("ignored: session.timeout.ms")) == (0, 1), done.stderr


def test_command_config_can_turn_off_only_the_host_name_check(broker, gantry, stores, tmp_path):
    address = broker.at["TLS"].replace("127.0.0.1", "localhost")
    text = f"security.protocol=SSL\n{PEM_TRUSTSTORE}"
    assert "verify failed" in gantry.lag_error(address, "orders", "--command-config", write(stores / "host", text))
    file = write(stores / "host", text + "ssl.endpoint.identification.algorithm=")
    assert_complete(gantry.lag(address, "orders", "--command-config", file))
    other = Authority(tmp_path, "other").certificate
    assert "verify failed" in gantry.lag_error(address, "orders", "--command-config", file, "--tls-ca", other)


def convert_user_store(stores, file, kind):
    source = ["-srckeystore", stores / "user.p12", "-srcstorepass", PASSWORD, "-srcalias", "1"]
    target = ["-destkeystore", stores / file, "-deststoretype", kind, "-deststorepass", PASSWORD]
    key_password = ["-destkeypass", "battery-staple" if kind == "JKS" else PASSWORD]
    subprocess.run(["keytool", "-importkeystore", *source, *target, *key_password], check=True)
    return PKCS12_CLIENT.replace("user.p12", str(stores / file))


def store_error(gantry, broker, file):
    done = gantry.run("lag", "--bootstrap-server", broker.at["MTLS"], "--command-config", file, "-g", "orders")
    assert done.returncode == 2, done.stderr
    return done.stderr


def test_jks_stores(broker, gantry, stores):
    text = convert_user_store(stores, "user.jks", "JKS").replace("ca.p12", "ca.jks")
    assert "user.jks: the private key's password is wrong" in store_error(gantry, broker, write(stores / "jks", text))
    text += "ssl.key.password=battery-staple\n"
    for password in (PASSWORD, ""):  # MSK's guide gives the truststore none
        file = write(stores / "jks", text + f"ssl.truststore.password={password}")
        assert_complete(gantry.lag(broker.at["MTLS"], "orders", "--command-config", file))
    write(file, text + "ssl.truststore.password=wrong")
    assert "ca.jks: the store's password is wrong" in store_error(gantry, broker, file)
    whole = (stores / "user.jks").read_bytes()
    write(file, text + "ssl.keystore.location=cut.jks")
    for size in (4, 13, 60, len(whole) - 30, len(whole) - 1):
        (stores / "cut.jks").write_bytes(whole[:size])
        assert "truncated" in store_error(gantry, broker, file)


def test_a_pkcs12_store_without_a_mac_takes_any_password(broker, gantry, stores):
    plain = ["-nokeys", "-nomac", "-certpbe", "NONE", "-passout", "pass:"]
    openssl("pkcs12", "-export", "-in", stores / "ca.pem", *plain, "-out", stores / "cacerts")
    file = write(stores / "nomac", PKCS12_CLIENT.replace("ca.p12", "cacerts"))
    assert_complete(gantry.lag(broker.at["MTLS"], "orders", "--command-config", file))


def test_the_error_for_a_jceks_key_has_a_command_that_converts_it(broker, gantry, stores):
    text = convert_user_store(stores, "user.jceks", "JCEKS")
    command = store_error(gantry, broker, write(stores / "jceks", text)).partition("convert it with: ")[2]
    subprocess.run(command, shell=True, input=f"{PASSWORD}\n" * 3, text=True, check=True, start_new_session=True)
    file = write(stores / "jceks", text.replace("user.jceks", "user.jceks.p12"))
    assert_complete(gantry.lag(broker.at["MTLS"], "orders", "--command-config", file))


def test_client_properties_as_named_credentials(broker, gantry, stores, tmp_path):
    secret = shutil.copytree(stores, tmp_path / "secret")
    write(secret / "client.properties", PKCS12_CLIENT.replace("=user.p12", "=/opt/kafka/user.p12"))
    write(secret / "addresses", broker.at["MTLS"])
    named = {
        "parameters": {"commandConfig": str(write(stores / "named", PLAIN_CLIENT))},
        "addresses": [broker.at["SASLTLS"]],
    }
    with gantry.scaler(credentials={"directory": str(tmp_path), "clusters": {"file": named}}) as scaler:
        assert scaler.trigger(broker.at["MTLS"], "orders", credentials="secret", tls="disable").value() == 6
        assert scaler.trigger(broker.at["SASLTLS"], "orders", credentials="file").value() == 6
        assert "are not for address" in scaler.trigger(broker.at["SASL"], "orders", credentials="file").value()


def test_a_token_endpoint_with_a_private_ca_that_wants_the_secret_in_the_body(broker, gantry, scaler, ca):
    server = http.server.HTTPServer(("127.0.0.1", 0), TokenEndpoint)
    server.lifetime_s = 600
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*ca.issue("tokens", "/CN=tokens", "IP:127.0.0.1"))
    server.socket = context.wrap_socket(server.socket, server_side=True)
    url = f"https://127.0.0.1:{server.server_port}/form"
    login = {
        "sasl": "oauthbearer",
        "username": "reader",
        "passwordFromEnv": PASSWORD,
        "scopes": "a,b",
        "oauthTokenEndpointUri": url,
    }
    flags = ["--sasl", "OAUTHBEARER", "--username", "reader", "--oauth-scope", "a b", "--oauth-token-endpoint", url]
    with serving(server):
        assert "verify failed" in scaler.trigger(broker.at["SASL"], "orders", **login).value()
        assert (
            scaler.trigger(
                broker.at["SASL"], "orders", oauthTokenEndpointCa=ca.certificate.read_text(), **login
            ).value()
            == 6
        )
        assert_complete(
            gantry.lag(
                broker.at["SASL"], "orders", *flags, "--oauth-ca", ca.certificate, GANTRY_KAFKA_PASSWORD=PASSWORD
            )
        )


def aws_identity(kind, aws, directory):
    """The environment that gives a process an identity."""
    file = write(directory / "pod-token", aws.pod_token)
    return {
        "static": {"AWS_ACCESS_KEY_ID": STATIC_KEY_ID, "AWS_SECRET_ACCESS_KEY": STATIC_SECRET},
        "irsa": {"AWS_WEB_IDENTITY_TOKEN_FILE": file, "AWS_ROLE_ARN": "irsa"},
        "ecs": {
            "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI": "/v1/credentials",
            "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": file,
        },
        "pod": {
            "AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{aws.url}/v1/credentials",
            "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": file,
        },
    }[kind]


@pytest.mark.parametrize("identity", ["static", "irsa", "pod"])
def test_msk_with_each_identity_and_with_a_role(broker, gantry, ca, aws, tmp_path, identity):
    gantry = with_environment(gantry, AWS_REGION="eu-west-1", **aws_identity(identity, aws, tmp_path))
    login = [broker.at["MSK"], "orders", "--sasl", "AWS_MSK_IAM", "--tls-ca", ca.certificate]
    role = "arn:aws:iam::123456789012:role/lag"
    assert_complete(gantry.lag(*login))
    assert_complete(gantry.lag(*login, "--aws-role-arn", role))
    assert {name for name, _ in aws.logins} == {identity, f"{identity} as {role}"}


def test_msk_retries_as_the_sdks_do(broker, gantry, ca, aws, tmp_path):
    login = [broker.at["MSK"], "orders", "--sasl", "AWS_MSK_IAM", "--tls-ca", ca.certificate]
    irsa, ecs = (
        with_environment(gantry, AWS_REGION="eu-west-1", **aws_identity(kind, aws, tmp_path))
        for kind in ("irsa", "ecs")
    )
    aws.failures = [(400, "Throttling"), (400, "IDPCommunicationError")]
    assert_complete(irsa.lag(*login))
    aws.failures = [(503, "")]
    assert_complete(ecs.lag(*login))
    for failure, attempts in (((503, "Unavailable"), 3), ((403, "AccessDenied"), 1)):
        aws.failures = [failure] * 5
        assert failure[1] in irsa.lag_error(*login)
        assert len(aws.failures) == 5 - attempts


def test_msk_with_sts_in_another_region(broker, gantry, ca, aws, tmp_path):
    aws.sts_region = "us-west-2"
    options = 'awsRoleArn="lag" awsStsRegion="us-west-2" awsAddDefaultProviders="false"'
    text = f"""security.protocol=SASL_SSL
        sasl.mechanism=AWS_MSK_IAM
        sasl.jaas.config=software.amazon.msk.auth.iam.IAMLoginModule required {options};
        ssl.ca.location={ca.certificate}"""
    gantry = with_environment(gantry, AWS_REGION="eu-west-1", **aws_identity("static", aws, tmp_path))
    assert_complete(gantry.lag(broker.at["MSK"], "orders", "--command-config", write(tmp_path / "file", text)))
    assert {name for name, _ in aws.logins} == {"static as lag"}


def test_msk_errors_name_the_step_and_no_secret(broker, gantry, ca, aws):
    login = [
        broker.at["MSK"],
        "orders",
        "--sasl",
        "AWS_MSK_IAM",
        "--tls-ca",
        ca.certificate,
        "--aws-region",
        "eu-west-1",
    ]
    assert "no AWS credentials" in gantry.lag_error(*login)
    wrong = {"AWS_ACCESS_KEY_ID": STATIC_KEY_ID, "AWS_SECRET_ACCESS_KEY": "horse", "AWS_SESSION_TOKEN": "horse"}
    assert "authentication failed" in gantry.lag_error(*login, **wrong)
    error = gantry.lag_error(*login, "--aws-role-arn", "lag", **wrong)
    assert "STS AssumeRole: HTTP status 403 AccessDenied" in error
    assert "horse" not in error


@pytest.mark.parametrize("identity", ["irsa", "pod"])
def test_the_scaler_renews_its_aws_identity_and_lends_it_only_by_name(broker, gantry, ca, aws, tmp_path, identity):
    aws.lifetime_s = 6
    gantry = with_environment(gantry, **aws_identity(identity, aws, tmp_path))
    tls = {"tls": "enable", "ca": ca.certificate.read_text(), "awsRegion": "eu-west-1"}
    msk = {"sasl": "oauthbearer", "saslTokenProvider": "aws_msk_iam"}
    address = broker.at["MSK"]
    named = {
        "msk": {"parameters": tls | msk, "addresses": [address]},
        "tls": {"parameters": tls, "addresses": [address]},
    }
    with gantry.scaler(credentials={"clusters": named}) as scaler:
        assert "only through named credentials" in scaler.trigger(address, "orders", **tls, **msk).value()
        assert (
            "only if the credentials select it" in scaler.trigger(address, "orders", credentials="tls", **msk).value()
        )
        assert (
            "may not choose the role"
            in scaler.trigger(address, "orders", credentials="msk", awsRoleArn="admin").value()
        )
        keys = {"awsAccessKeyID": STATIC_KEY_ID, "awsSecretAccessKeyFromEnv": STATIC_SECRET}
        assert scaler.trigger(address, "orders", **tls, **msk, **keys).value() == 6
        assert list(aws.keys) == [STATIC_KEY_ID]

        trigger = scaler.trigger(address, "orders", credentials="msk")
        eventually(lambda: trigger.value() == 6)
        first_keys = set(aws.keys)
        aws.pod_token = "second-pod-token"
        write(tmp_path / "pod-token", aws.pod_token)
        eventually(lambda: trigger.value() == 6 and aws.logins[-1][1] not in first_keys, "login with new credentials")


def test_kerberos_with_a_keytab_and_with_the_ticket_cache(broker, gantry, realm, tmp_path):
    keytab = realm.keytab("two", "stranger", "reader")
    login = [broker.at["KERBEROS"], "orders", "--sasl", "GSSAPI", "--kerberos-config", realm.config]
    assert_complete(gantry.lag(*login, "--keytab", keytab, "--username", "reader"))
    assert "not authorized" in gantry.lag_error(*login, "--keytab", keytab, "--username", f"stranger@{REALM}")

    properties = f"security.protocol=SASL_PLAINTEXT\nsasl.jaas.config={kerberos_login('reader', keytab)}"
    assert_complete(
        gantry.lag(*login[:2], "--command-config", write(tmp_path / "file", properties), KRB5_CONFIG=realm.config)
    )
    assert "libsasl2-modules-gssapi-mit" in gantry.lag_error(
        *login, "--keytab", keytab, "--username", "reader", SASL_PATH=tmp_path
    )

    cache = realm.env["KRB5CCNAME"]
    assert "authentication failed" in gantry.lag_error(*login, KRB5CCNAME=cache)
    realm.run("kinit", "-k", "-t", keytab, "reader")
    assert_complete(gantry.lag(*login, KRB5CCNAME=cache))


def test_the_scaler_renews_kerberos_tickets_with_a_rotated_keytab(broker, gantry, realm, tmp_path):
    address, lifetime_s = broker.at["KERBEROS"], 5
    keytab = realm.keytab("before", "reader", "stranger")
    realm.run("kadmin.local", "-q", f'modprinc -maxlife "{lifetime_s} seconds" reader')
    for user in ("reader", "stranger"):
        (tmp_path / user).mkdir()
        shutil.copy(keytab, tmp_path / user / "keytab")
        parameters = {"sasl": "gssapi", "username": user, "realm": REALM, "kerberosConfig": realm.config.read_text()}
        for parameter, value in (parameters | {"addresses": address}).items():
            write(tmp_path / user / parameter, value + "\n")
    with gantry.scaler(credentials={"directory": str(tmp_path)}) as scaler:
        trigger = scaler.trigger(address, "orders", credentials="reader", username="stranger")
        eventually(lambda: trigger.value() == 6)
        assert "only through named credentials" in scaler.trigger(address, "orders", sasl="gssapi").value()
        assert "another Kerberos identity" in scaler.trigger(address, "orders", credentials="stranger").value()

        expired_at = time.time() + lifetime_s + 1
        rotated = realm.keytab("after", "reader")
        eventually(lambda: time.time() > expired_at)
        logins = realm.log.read_text().count("AS_REQ")
        shutil.copy(rotated, tmp_path / "reader" / "keytab")
        eventually(lambda: trigger.value() == 6)
        assert realm.log.read_text().count("AS_REQ") > logins
    realm.run("kadmin.local", "-q", 'modprinc -maxlife "1 day" reader')


def test_the_flags_of_kafka_exporter(broker, gantry, ca, name):
    for group in ("orders", name, f"{name}-old"):
        broker.commit(group, "orders", [4])
        allow(broker, "describe", "group", group)
    broker.backlog(name, [3], [1])
    broker.commit(f"{name}-elsewhere", name, [1])
    allow(broker, "describe", "group", f"{name}-elsewhere")
    allow(broker, "read", "topic", name)
    port = reserved.free(1)
    flags = f"""--kafka.server={broker.at["SASLTLS"]} --kafka.server={broker.at["SASLTLS"]} --interval=200ms
        --web.listen-address=127.0.0.1:{port} --web.telemetry-path=/kafka --sasl.enabled --sasl.mechanism=plain
        --sasl.username=reader --tls.enabled --tls.ca-file={ca.certificate} --tls.cert-file= --topic.filter=[o]rder[s,z]
        --group.filter={name} --group.exclude=-old$ --kafka.labels=cluster=shop --no-concurrent.enable
        --offset.show-all --kafka.version=3.9.0 --verbosity 1"""
    with with_environment(gantry, SASL_USER_PASSWORD=PASSWORD).server(port, "exporter", *flags.split()):
        eventually(lambda: scrape(port).get(("kafka_consumergroup_lag_sum", "shop", name, "orders")) == 6)
        samples = scrape(port)
        assert all("shop" in key and f"{name}-elsewhere" not in key for key in samples if "kafka_" in key[0])
        assert [key[2:] for key in samples if key[0] == "kafka_consumergroup_lag_sum"] == [(name, "orders")]
        assert [key[2:] for key in samples if key[0] == "kafka_topic_partitions"] == [("orders",)]
        for path, text in (("healthz", b"ok"), ("kafka", b'kafka_brokers{cluster="shop"} 1')):
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/{path}", timeout=30) as response:
                assert text in response.read()
    assert "no effect: --kafka.version, --verbosity" in (gantry.directory / f"{port}.log").read_text()


def test_the_exporter_serves_https_to_clients_with_a_certificate(broker, gantry, ca, stores):
    port = reserved.free(1)
    certificate, key = ca.issue("exporter", "/CN=exporter", "IP:127.0.0.1")
    flags = f"""--bootstrap-server={broker.at["MTLS"]} --command-config={write(stores / "https", PKCS12_CLIENT)}
        --listen=127.0.0.1:{port} --server.tls.enabled --server.tls.cert-file={certificate} --server.tls.key-file={key}
        --server.tls.mutual-auth-enabled --server.tls.ca-file={ca.certificate}"""
    context = ssl.create_default_context(cafile=ca.certificate)

    def metrics():
        with urllib.request.urlopen(f"https://127.0.0.1:{port}/metrics", timeout=30, context=context) as response:
            return response.read()

    with gantry.server(port, "exporter", *flags.split()):
        with pytest.raises(OSError):
            metrics()
        context.load_cert_chain(certificate, key)
        eventually(lambda: b"gantry_kafka_up 1" in metrics())


@pytest.mark.parametrize(
    ("server_name", "trusted", "up"), [("kafka.invalid", True, 1), ("other", True, 0), ("kafka.invalid", False, 0)]
)
def test_the_exporter_with_only_a_ca_and_a_server_name(broker, gantry, ca, tmp_path, server_name, trusted, up):
    port = reserved.free(1)
    ca_file = (ca if trusted else Authority(tmp_path, "other")).certificate
    flags = f"""--kafka.server={broker.at["TLS"].replace("127.0.0.1", "localhost")} --listen=127.0.0.1:{port}
        --tls.enabled --tls.ca-file={ca_file} --tls.cert-file={tmp_path}/tls.crt --tls.key-file={tmp_path}/tls.key
        --tls.server-name={server_name}"""
    with gantry.server(port, "exporter", *flags.split()):
        eventually(lambda: ("gantry_kafka_last_cycle_duration_seconds",) in scrape(port))
        assert scrape(port)["gantry_kafka_up",] == up
    assert ("verify failed" in (gantry.directory / f"{port}.log").read_text()) == (not up)


def test_the_exporter_reloads_its_password_and_keeps_the_last_good_one(broker, gantry, tmp_path, name):
    port, password = reserved.free(1), write(tmp_path / "password", "old")
    flags = f"""--bootstrap-server={broker.at["SASL"]} --listen=127.0.0.1:{port} --sasl=PLAIN --username=reader
        --password-file={password} --interval=200ms"""
    log = gantry.directory / f"{port}.log"
    with gantry.server(port, "exporter", *flags.split()):
        eventually(lambda: "authentication failed" in log.read_text())
        write(tmp_path / "password", PASSWORD)
        eventually(lambda: scrape(port)["gantry_kafka_up",] == 1)
        (tmp_path / "password").unlink()
        eventually(lambda: "keeping the previous credentials" in log.read_text())
        broker.commit(name, "orders", [4])
        allow(broker, "describe", "group", name)
        eventually(lambda: scrape(port).get(("kafka_consumergroup_lag_sum", name, "orders")) == 6)


def test_the_exporter_logs_why_it_cannot_read_a_group(broker, gantry, name):
    broker.backlog(name, [3], [1])
    # Describe on the cluster lists every group, also those that the user may not describe.
    allow(broker, "describe", "broker", "kafka-cluster")
    port = reserved.free(1)
    flags = f"""--bootstrap-server={broker.at["SASL"]} --listen=127.0.0.1:{port} --group.filter={name} --sasl=PLAIN
        --username=reader --interval=200ms"""
    with with_environment(gantry, GANTRY_KAFKA_PASSWORD=PASSWORD).server(port, "exporter", *flags.split()):
        eventually(lambda: scrape(port).get(("gantry_kafka_groups_unread",)) == 1)
    log = (gantry.directory / f"{port}.log").read_text()
    assert f"cannot read 1 group: offsets of group {name}: not authorized for the group" in log


@pytest.mark.parametrize(
    ("flags", "message"),
    [
        ("--topic.filter=(", "invalid regular expression"),
        ("--kafka.labels=topic=a", "already in use"),
        ("--kafka.labels=shop", "expected NAME=VALUE"),
        ("--sasl.enabled --sasl.mechanism=md5", "expected plain"),
        ("--sasl.enabled --no-sasl.handshake", "not supported"),
        ("--use.consumelag.zookeeper", "not supported"),
        ("--names=all", "excludes"),
    ],
)
def test_a_flag_of_kafka_exporter_that_cannot_work_is_refused(broker, gantry, flags, message):
    listen = f"--web.listen-address=127.0.0.1:{reserved.free(1)}"
    done = gantry.run("exporter", f"--kafka.server={broker.bootstrap}", listen, *flags.split())
    assert (done.returncode, message in done.stderr) == (2, True), done.stderr
