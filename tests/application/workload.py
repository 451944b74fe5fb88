"""What the application consists of: its topics, its messages and its consumer groups."""

import dataclasses

QUEUES = {"orders": 8, "accounts": 4, "payments": 1, "renders": 4, "notices": 4, "pings": 1}
INTERVALS_S = {"orders": 0.25, "accounts": 0.5, "payments": 1.5, "renders": 1, "notices": 2, "pings": 0.2}
# The second one refreshes its routes promptly, so its pauses are the broker's and not the client's.
SHOP, PROMPT = "shop", "prompt"
KEYED = "keyed"  # It sends only once the cluster has a second broker.
QUIET = "quiet"  # It has a pod and a proxy of its own, and sends only when an event asks for it.
PRODUCERS = (SHOP, PROMPT, KEYED, QUIET)
SLOW_MS = 5000


@dataclasses.dataclass(frozen=True)
class Group:
    name: str
    deployment: str
    client: str  # push, orderly, pop, lite, job, grpc or fifo (gRPC with an ordered group)
    topic: str
    tag: str = "*"
    conversion: str = ""  # "flag" or "switch": how the group is served by POP, if the run has that role.
    lists_name_server: bool = False  # Beside its proxy's address.

    @property
    def is_ordered(self):
        return self.client in ("orderly", "fifo")

    @property
    def uses_grpc(self):
        return self.client in ("grpc", "fifo")

    @property
    def uses_pop(self):
        return self.client == "pop" or self.uses_grpc

    @property
    def commits_each_message(self):
        """These groups commit directly at the broker, so Gantry cannot change the order of their commits."""
        return self.client in ("lite", "job")

    def subscribes_to(self, message):
        return message.topic == self.topic and self.tag in ("*", message.tag)


# With the role `proxy`, the pods of `meshed` and `go` use a proxy for everything, and those of `direct` for gRPC.
PODS = {"direct": 2, "meshed": 2, "go": 2, "monolith": 1}
GROUPS = (
    Group("push", "direct", "push", "orders"),
    Group("filtered", "direct", "push", "orders", tag="express"),
    Group("orderly", "direct", "orderly", "accounts"),
    Group("pop", "direct", "pop", "orders"),
    Group("lite", "direct", "lite", "orders"),
    Group("grpc", "direct", "grpc", "orders"),
    Group("fifo", "direct", "fifo", "payments"),
    Group("meshed-push", "meshed", "push", "orders"),
    Group("meshed-orderly", "meshed", "orderly", "payments", conversion="flag"),
    Group("meshed-flag", "meshed", "push", "renders", conversion="flag"),
    Group("meshed-switch", "meshed", "push", "renders", conversion="switch"),
    Group("go-push", "go", "push", "orders"),
    Group("go-flag", "go", "push", "renders", conversion="flag"),
    Group("go-switch", "go", "push", "renders", conversion="switch"),
    Group("jobs", "monolith", "job", "notices"),
    *(Group(f"module-{number}", "monolith", "push", "notices") for number in range(20)),
)

# The proxies of `meshed` list these groups, which events add. Converted, the first would skip its backlog at a
# broker, and the second would leave its redeliveries to NAMESAKE. So both must keep pulling.
UNFIT_GROUPS = {
    "two-addresses": Group("two-addresses", "meshed", "push", "renders", lists_name_server=True),
    "colliding": Group("pay", "meshed", "push", "renders"),
}
NAMESAKE = Group("pay_renders", "direct", "push", "pings")

# The event `add-broker` creates these topics on both brokers, and starts their groups. Each key of `shipments` has a
# queue of its own. Those of the FIFO topic are gRPC's message groups, whose queues the proxy chooses.
FIFO_TOPIC = "parcels"
KEYS = {"shipments": 4, FIFO_TOPIC: 8}
KEYED_QUEUES, KEYED_INTERVAL_S = 2, 0.25
KEYED_GROUPS = (
    Group("keyed-orderly", "meshed", "orderly", "shipments"),
    Group("keyed-fifo", "direct", "fifo", FIFO_TOPIC),
)

# The quiet producer's topic, which only the second broker has.
SIGNALS = Group("signals", "direct", "push", "signals")

# The last four are transactions. An open one stays undecided at every check.
ORDER_STYLES = {"plain": 70, "level": 6, "timer": 6, "commit": 9, "commit-at-check": 3, "rollback": 3, "open": 3}


def _pick(random, weights):
    return random.choices(list(weights), list(weights.values()))[0]


def draw_message(random, topic, number):
    """The fields of a pod's `send` command."""
    message = {"producer": SHOP, "topic": topic, "key": f"{topic}-{number}", "tag": "standard", "style": "plain"}
    message |= {"size": 100, "delay_s": 0, "work_ms": 0, "fails": "never"}
    match topic:
        case "orders":
            message["style"] = _pick(random, ORDER_STYLES)
            message["delay_s"] = {"level": 5, "timer": random.randint(2, 12)}.get(message["style"], 0)
            message["tag"] = _pick(random, {"standard": 3, "express": 1})
            message["size"] = _pick(random, {100: 90, 20_000: 9, 2_000_000: 1})
            message["fails"] = _pick(random, {"never": 58, "once": 40, "always": 2})
        case "accounts":
            message |= {"style": "ordered", "shard": random.randrange(100)}
            message["fails"] = _pick(random, {"never": 19, "once": 1})
        case "payments":
            message |= {"style": "ordered", "shard": 0, "work_ms": SLOW_MS if number % 8 == 7 else 0}
        case "renders":
            message |= {"work_ms": SLOW_MS, "fails": _pick(random, {"never": 3, "once": 1})}
        case "pings":
            message["producer"] = PROMPT
        case "signals":
            message["producer"] = QUIET
        case "shipments" | "parcels":
            message |= {"producer": KEYED, "style": "fifo" if topic == FIFO_TOPIC else "pinned"}
            message["shard"] = number % KEYS[topic]
    return message
