"""Enforces NetworkPolicies on real nodes with nftables, in place of a network plugin. IPv4 and matchLabels only."""

import contextlib
import threading


def _matches(selector, item):
    assert "matchExpressions" not in selector, selector
    return selector.get("matchLabels", {}).items() <= item["metadata"].get("labels", {}).items()


def _set(elements):
    return "{" + ", ".join(sorted(set(elements))) + "}"


class Rules:
    """The rules for forwarded packets, which have passed a Service's translation."""

    def __init__(self, pods, namespaces):
        self._pods = [pod for pod in pods if pod["status"].get("podIP") and pod["status"]["phase"] != "Succeeded"]
        self._namespaces = {one["metadata"]["name"]: one for one in namespaces}

    def _selected(self, namespace, peer):
        def is_in_scope(name):
            selector = peer.get("namespaceSelector")
            return name == namespace if selector is None else _matches(selector, self._namespaces[name])

        selector = peer.get("podSelector", {})
        return [pod for pod in self._pods if is_in_scope(pod["metadata"]["namespace"]) and _matches(selector, pod)]

    def _peers(self, namespace, peers):
        if not peers:
            return ["0.0.0.0/0"]
        blocks = [peer["ipBlock"]["cidr"] for peer in peers if "ipBlock" in peer]
        pods = [pod for peer in peers if "ipBlock" not in peer for pod in self._selected(namespace, peer)]
        return blocks + [pod["status"]["podIP"] for pod in pods]

    def _ports(self, ports):
        if not ports:
            yield ""
        for port in ports or []:
            protocol = port.get("protocol", "TCP").lower()
            if isinstance(port["port"], int):
                yield f"{protocol} dport {port['port']}"
                continue
            targets = {
                f"{pod['status']['podIP']} . {one['containerPort']}"
                for pod in self._pods
                for container in pod["spec"]["containers"]
                for one in container.get("ports", [])
                if one.get("name") == port["port"]
            }
            if targets:
                yield f"ip daddr . {protocol} dport {_set(targets)}"

    def _chain(self, policies, direction):
        own, other, key = ("saddr", "daddr", "to") if direction == "egress" else ("daddr", "saddr", "from")
        accepted, dropped = set(), set()
        for policy in policies:
            namespace, spec = policy["metadata"]["namespace"], policy["spec"]
            if direction.title() not in spec["policyTypes"]:
                continue
            subjects = [pod["status"]["podIP"] for pod in self._selected(namespace, spec)]
            if not subjects:
                continue
            dropped.add(f"ip {own} {_set(subjects)} drop")
            for rule in spec.get(direction, []):
                if peers := self._peers(namespace, rule.get(key)):
                    between = f"ip {own} {_set(subjects)} ip {other} {_set(peers)}"
                    accepted.update(f"{between} {port} accept" for port in self._ports(rule.get("ports")))
        head = [f"chain {direction} {{", "type filter hook forward priority 10;", "ct state established accept"]
        return [*head, *sorted(accepted), *sorted(dropped), "}"]

    def script(self, policies):
        chains = [*self._chain(policies, "ingress"), *self._chain(policies, "egress")]
        return "\n".join(["table ip policies", "flush table ip policies", "table ip policies {", *chains, "}", ""])


@contextlib.contextmanager
def enforced(api, nodes):
    stop = threading.Event()

    def items(path):
        return api.get(f"{path}?resourceVersion=0")["items"]

    def follow():
        applied = None
        while not stop.wait(0.5):
            rules = Rules(items("/api/v1/pods"), items("/api/v1/namespaces"))
            script = rules.script(items("/apis/networking.k8s.io/v1/networkpolicies"))
            for node in nodes if script != applied else []:
                node.run("nft", "-f", "-", stdin=script.encode())
            applied = script

    thread = threading.Thread(target=follow, daemon=True)
    thread.start()
    try:
        yield
        assert thread.is_alive(), "the network policies were not enforced to the end"
    finally:
        stop.set()
        thread.join()
