"""ACL 2.0 and TLS: the users, and the options that each kind of process needs. `Open` has none of them."""

import itertools
import json
import subprocess

from support import acl, replicas

ACL_MAX_AGE_S = 30
_CLUSTER = f"Cluster:{replicas.CLUSTER}"
_SCANS = {"Topic:orders": "Get,Sub", "Group:TOOLS_CONSUMER": "Get,Sub"}  # For the age of a filtered backlog.
# Gantry's users have the rights that the manual lists. The proxy is a super user.
RIGHTS = {
    "application": {"Topic:*": "Pub,Sub,Get", "Group:*": "Sub,Get"},
    "scaler": {"Topic:*": "Get", "Group:*": "Get,List"} | _SCANS,
    "exporter": {"Topic:*": "Get,List", "Group:*": "Get,List", _CLUSTER: "Get"} | _SCANS,
    "controller": {
        _CLUSTER: "Get,Update",
        "Topic:*": "Get,List,Create,Update",
        "Group:*": "Get,List,Create,Update,Delete",
    },
    "proxy": {},
}
KEYS_IN_FILES = ("scaler", "controller", "proxy")


class Open:
    admin = None
    server_jvm = client_jvm = ""
    broker_settings = apache_proxy_settings = ()

    def __init__(self):
        self.users, self.pod_environment, self.trigger_options = {}, {}, {}

    def options(self, role):
        return ()

    def allow_scaler(self, namesrv):
        pass


class Secured:
    """The servers also accept plaintext, which brokers, controllers and Go clients use."""

    admin = acl.ADMIN
    broker_settings = (*acl.STORE, "authenticationEnabled=true", "authorizationEnabled=true")

    def __init__(self, directory, hosts):
        self._directory, self._generations = directory / "secrets", itertools.count(1)
        (self._directory / "scaler" / "cluster").mkdir(parents=True)
        self._certificate, self._key = self._directory / "tls.crt", self._directory / "tls.key"
        self._create_certificate(hosts)
        self.users = {name: acl.user_info(name, userType="Normal" if RIGHTS[name] else "Super") for name in RIGHTS}
        for name in KEYS_IN_FILES:
            self.write_key_file(name)
        scaler = {"rocketmq": {"tls": {"ca": str(self._certificate)}}}
        scaler["credentials"] = {"directory": str(self._directory / "scaler")}
        (self._directory / "scaler.yaml").write_text(json.dumps(scaler))

        self.server_jvm = "-Dtls.server.mode=permissive -Dtls.test.mode.enable=false"
        self.server_jvm += f" -Dtls.server.certPath={self._certificate} -Dtls.server.keyPath={self._key}"
        self.client_jvm = "-Dtls.enable=true"
        self.pod_environment = dict(zip(("ACCESS_KEY", "SECRET_KEY"), acl.key("application"), strict=True))
        self.trigger_options = {"credentials": "cluster", "tls": "enable"}
        proxy = {"tlsTestModeEnable": False, "tlsCertPath": str(self._certificate), "tlsKeyPath": str(self._key)}
        proxy["enableAclRpcHookForClusterMode"] = True
        proxy["innerClientAuthenticationCredentials"] = json.dumps(
            {"accessKey": self.admin[0], "secretKey": self.admin[1]}
        )
        self.apache_proxy_settings = (json.dumps(proxy)[1:-1],)

    def allow_scaler(self, namesrv):
        (self._directory / "scaler/cluster/nameServers").write_text(namesrv)

    def _create_certificate(self, hosts):
        names = "subjectAltName=" + ",".join(f"IP:{host}" for host in sorted(hosts))
        command = "openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=application -addext".split()
        subprocess.run(
            [*command, names, "-out", self._certificate, "-keyout", self._key], check=True, capture_output=True
        )

    def options(self, role):
        match role:
            case "scaler":
                return "--config", self._directory / "scaler.yaml"
            case "controller":
                return "--broker-user-file", self._directory / "controller"
            case "proxy":
                keys = "--acl", "--acl-credentials", self._directory / "proxy", "--acl-max-age", f"{ACL_MAX_AGE_S}s"
                upstream = "--upstream-tls", "--upstream-tls-ca", self._certificate
                return *keys, *upstream, "--tls-cert", self._certificate, "--tls-key", self._key
        name, secret = acl.key(role) if role == "exporter" else self.admin
        return "--tls-ca", self._certificate, "--access-key", name, "--secret-key", secret

    def policy(self, name):
        return acl.acl_info(name, [acl.entry(*right) for right in RIGHTS[name].items()])

    def change_password(self, name):
        self.users[name]["password"] = f"{acl.key(name)[1]}-{next(self._generations)}"

    def write_key_file(self, name):
        """Each file is replaced in one step, as in a mounted Secret."""
        secret = self.users[name]["password"]
        of_scaler = {"scaler/cluster/accessKey": name, "scaler/cluster/secretKey": secret}
        for path, text in (of_scaler if name == "scaler" else {name: f"{name}:{secret}\n"}).items():
            (self._directory / "new").write_text(text)
            (self._directory / "new").replace(self._directory / path)
