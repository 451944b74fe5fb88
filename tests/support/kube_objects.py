"""Builds what `kubectl get -o json` prints, for `gantry init --workloads`."""

import json
import os
import re
import subprocess

import yaml

from . import gantry, pod_identity

SECRET = "hunter2-in-the-environment"


def owned_by(owner):
    reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": owner["metadata"]["name"]}
    return [reference | {"controller": True}]


class Objects:
    def __init__(self, skipped_addresses=0):
        self.items = []
        self._pods = skipped_addresses
        self.add("v1", "Service", "kubernetes", "default", spec={"ports": [{"name": "https", "port": 443}]})

    def add(self, version, kind, name, namespace="shop", owner=None, **fields):
        metadata = {"name": name, "namespace": namespace} | ({"ownerReferences": owned_by(owner)} if owner else {})
        self.items.append({"apiVersion": version, "kind": kind, "metadata": metadata, **fields})
        return self.items[-1]

    def pod(self, owner, app, name=None, image="registry.example.com/app:1"):
        self._pods += 1
        name = name or f"{owner['metadata']['name']}-{self._pods:05}"
        environment = [{"name": "PASSWORD", "value": SECRET}]
        container = {"name": "app", "image": image, "env": environment, "resources": {"requests": {"cpu": "250m"}}}
        address = pod_identity.address(self._pods)
        status = {"phase": "Running", "podIP": address, "conditions": [{"type": "Ready", "status": "True"}]}
        spec = {"containers": [container]}
        pod = self.add("v1", "Pod", name, owner["metadata"]["namespace"], owner, spec=spec, status=status)
        pod["metadata"]["labels"] = {"app": app}
        return pod

    def workload(self, name, replicas=2, kind="Deployment", namespace="shop", owner=None, **pod):
        """Returns its pods."""
        version = "argoproj.io/v1alpha1" if kind == "Rollout" else "apps/v1"
        workload = self.add(version, kind, name, namespace, owner, spec={"replicas": replicas})
        if kind == "StatefulSet":
            return [self.pod(workload, name, f"{name}-{number}", **pod) for number in range(replicas)]
        replica_set = self.add("apps/v1", "ReplicaSet", f"{name}-7d9f", namespace, workload)
        return [self.pod(replica_set, name, **pod) for _ in range(replicas)]

    def service(self, app, port=80, name=None):
        return self.add("v1", "Service", name or app, spec={"selector": {"app": app}, "ports": [{"port": port}]})

    def apply(self, manifests):
        """Adds the ScaledObjects of a YAML stream, in the place of those with the same name."""
        for written in yaml.safe_load_all(manifests):
            new = json.loads(json.dumps(written, sort_keys=True))  # As the API server returns it.
            names = (new["kind"], new["metadata"]["name"])
            self.items = [old for old in self.items if (old["kind"], old["metadata"]["name"]) != names] + [new]

    def write(self, path):
        with path.open("w") as file:
            json.dump({"apiVersion": "v1", "items": self.items, "kind": "List"}, file, indent=4)
        return path


def address_of(pod):
    return pod["status"]["podIP"]


def objects_of(done):
    """The printed ScaledObjects by their name."""
    assert done.returncode == 0, done.stderr
    assert SECRET not in done.stdout + done.stderr
    return {one["metadata"]["name"]: one for one in yaml.safe_load_all(done.stdout)}


def follow(done, containing):
    """Runs the only command with that text which the summary offers."""
    (command,) = (one for one in re.findall(r"  Next[^:]*: (.*)", done.stderr) if containing in one)
    script = f'gantry() {{ "$GANTRY" "$@"; }}; {command}'
    environment = os.environ | {"GANTRY": str(gantry.path())}
    return subprocess.run(
        ["sh", "-c", script], env=environment, capture_output=True, text=True, timeout=90, check=False
    )


def bounds_of(scaled_object):
    return scaled_object["spec"]["minReplicaCount"], scaled_object["spec"]["maxReplicaCount"]


def groups_of(scaled_object):
    """The consumers per replica of each group that has one of Gantry's triggers."""
    triggers = [one["metadata"] for one in scaled_object["spec"]["triggers"] if "scalerAddress" in one["metadata"]]
    return {one["consumerGroup"]: int(one["consumersPerReplica"]) for one in triggers}
