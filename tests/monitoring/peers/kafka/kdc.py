"""A private MIT Kerberos realm on loopback. It reads none of the machine's configuration and uses no DNS."""

import contextlib
import os
import subprocess

from local_kafka import background, wait_for_log
from support import ports

REALM = "GANTRY.TEST"


class Realm:
    def __init__(self, directory):
        self.directory = directory
        self.config = directory / "krb5.conf"
        self.log = directory / "kdc.log"
        address = ports.free_address()
        self.config.write_text(f"""\
[libdefaults]
  default_realm = {REALM}
  dns_lookup_kdc = false
  dns_lookup_realm = false
  dns_uri_lookup = false
  dns_canonicalize_hostname = false
  rdns = false
  udp_preference_limit = 1
[realms]
  {REALM} = {{
    kdc = {address}
  }}
""")
        (directory / "kdc.conf").write_text(f"""\
[realms]
  {REALM} = {{
    kdc_listen = {address}
    kdc_tcp_listen = {address}
    database_name = {directory}/principals
    key_stash_file = {directory}/stash
  }}
[logging]
  default = STDERR
""")
        self.env = {
            "PATH": os.environ["PATH"] + ":/usr/sbin",
            "KRB5_CONFIG": str(self.config),
            "KRB5_KDC_PROFILE": str(directory / "kdc.conf"),
            "KRB5CCNAME": f"FILE:{directory}/tickets",
        }
        self.run("kdb5_util", "create", "-s", "-P", "master")

    def run(self, *command):
        subprocess.run(command, env=self.env, check=True, capture_output=True)

    def keytab(self, name, *principals):
        """Creates the principals, or gives them new keys, and returns a keytab with all of them."""
        file = self.directory / f"{name}.keytab"
        for principal in principals:
            self.run("kadmin.local", "-q", f"addprinc -randkey {principal}")
            self.run("kadmin.local", "-q", f"ktadd -k {file} {principal}")
        return file

    @contextlib.contextmanager
    def running(self):
        with background(["krb5kdc", "-n"], self.log, self.env) as process:
            wait_for_log(process, self.log, "commencing operation")
            yield self
