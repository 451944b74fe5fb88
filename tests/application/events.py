"""Faults and procedures. Each function carries one out, and returns its costs by group or producer.

Whoever is not named in those costs must notice nothing. Without its role, a procedure of Gantry does what an operator
of Apache's servers would do instead, or nothing.
"""

import contextlib
import dataclasses
import signal
import time
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING

from support import busy_broker, codes, wire

from . import promises, security, workload
from .promises import Cost

if TYPE_CHECKING:
    from .system import System

CONSUMERS = tuple(workload.PODS)
MESHED = ("meshed", "go")
PROXIED = ("direct", *MESHED, "shop")
POD_FREEZE_S = 60
SERVER_FREEZE_S = 15
SLOW_HANDLER_S = 120
MACHINE_LOST_S = 50
BROKER_ABSENT_S = 35  # Every client refreshes its routes meanwhile.
BROKER_PAUSE_S, ONEWAY_BURST = 7, 300


@dataclasses.dataclass(frozen=True)
class Event:
    run: Callable
    seconds: int  # About how long it takes, and its groups to recover.
    targets: tuple = ()
    role: str = ""  # It is drawn only with this role.
    rollback: str = ""  # The event that undoes it.
    weight: int = 2


EVENTS = {}


def event(seconds, **options):
    def register(function):
        EVENTS[function.__name__.replace("_", "-")] = Event(function, seconds, **options)
        return function

    return register


@contextlib.contextmanager
def _frozen(process):
    process.signal(signal.SIGSTOP)
    try:
        yield
    finally:
        process.signal(signal.SIGCONT)


def _busy_pod(system, deployment):
    """A fault does the most harm just after a slow ordered handler has started, so this waits for one if it can."""
    pods = {pod.name: pod for pod in system.pods[deployment]}
    fallback = system.random.choice(system.pods[deployment])
    has_such_handlers = any(group.topic == "payments" for group in system.groups_of(deployment))
    deadline = time.time() + (20 if has_such_handlers else 0)
    while (now := time.time()) < deadline:
        for call in system.ledger.running_calls():
            if call.topic == "payments" and call.pod in pods and 0.3 < now - call.start < 1:
                return pods[call.pod]
        time.sleep(0.1)
    return fallback


def _start_successor(system, old, deployment):
    pods = system.pods[deployment]
    pods[pods.index(old)] = new = system.start_pod(deployment)
    new.wait_for_commands()


@event(0, weight=0)
def wait(system, seconds):
    time.sleep(float(seconds))


@event(0, weight=0)
def stop_failures(system):
    """No new message fails from now on. A master that is killed while a consumer sends one back can lose its retry."""
    system.message_changes["fails"] = "never"


# The application's own life


@event(30, targets=CONSUMERS, weight=4)
def roll(system, deployment):
    for old in list(system.pods[deployment]):
        _start_successor(system, old, deployment)
        time.sleep(3)  # The readiness probe.
        old.stop()
    # By default, a consumer's shutdown unlocks its queues without waiting for its handlers.
    return promises.members_change(system.groups_of(deployment), overlaps=True)


@event(20, targets=CONSUMERS)
def kill_pod(system, deployment):
    pod = _busy_pod(system, deployment)
    pod.kill()
    killed_at = time.time()
    _start_successor(system, pod, deployment)
    return promises.members_change(system.groups_of(deployment), time.time() - killed_at)


@event(POD_FREEZE_S, targets=CONSUMERS, weight=4)
def freeze_pod(system, deployment):
    with _frozen(_busy_pod(system, deployment).process):
        time.sleep(POD_FREEZE_S)
    return promises.members_change(system.groups_of(deployment), POD_FREEZE_S, overlaps=True)


@event(15, targets=CONSUMERS, weight=4)
def reset_connections(system, deployment):
    _busy_pod(system, deployment).reset_connections()
    return promises.members_change(system.groups_of(deployment), promises.HEARTBEAT_S)


@event(15, targets=("direct", "meshed"), weight=4)
def new_group(system, deployment):
    group = workload.Group(f"new-{len(system.groups)}", deployment, "push", "pings")
    system.add_group(group)
    return {group.name: Cost(replay_s=promises.UNCOMMITTED_S)}


@event(15, targets=("orders", "renders", "notices"))
def more_queues(system, topic):
    system.queues[topic] += 2
    if "commands" in system.roles:
        system.watchers.command("topic", "create", topic, "--queues", system.queues[topic])
    else:
        system.cluster.create_topics({topic: system.queues[topic]})
    time.sleep(promises.SLAVE_COPY_S)  # The manual says that a crash within this time loses the change.
    groups = [group for group in system.groups if group.topic == topic]
    return promises.members_change(groups, promises.ROUTE_REFRESH_S)


@event(10, targets=("push", "orderly", "pop", "meshed-push", "meshed-flag", "go-push"))
def reset_offsets(system, name):
    group, back_s = system.ledger.groups[name], 10
    if "commands" in system.roles:
        system.watchers.command("group", "reset", name, "-t", group.topic, f"--to=-{back_s}s")
    else:
        system.cluster.reset_offsets(group, int((time.time() - back_s) * 1000))
    return {name: Cost(promises.takeover_s(group), back_s + promises.UNCOMMITTED_S)}


@event(SLOW_HANDLER_S, weight=0)
def slow_handler(system):
    """One message occupies a thread in each group that can be converted. The messages behind it must not notice."""
    system.send("renders", work_ms=SLOW_HANDLER_S * 1000, fails="never")
    time.sleep(SLOW_HANDLER_S)


@event(50, weight=0)
def rotate_keys(system):
    for name in security.KEYS_IN_FILES:
        system.security.change_password(name)
        system.cluster.update_user(name)
        system.security.write_key_file(name)
    time.sleep(security.ACL_MAX_AGE_S + 20)  # Until then, a proxy can use what it has read with its old key.


@event(5, role="scaler")
def restart_watchers(system):
    system.watchers.restart()


# Proxies


def _proxy_outage(system, deployment, outage_s):
    if deployment == "shop":  # A send that the producer retries can be stored twice.
        copies = {group.name: Cost(replay_s=1) for group in system.groups}
        return copies | {workload.SHOP: Cost(outage_s + 1)}
    groups = [group for group in system.groups_of(deployment) if deployment in MESHED or group.uses_grpc]
    return promises.members_change(groups, outage_s + promises.HEARTBEAT_S)


@event(35, targets=PROXIED, role="proxy", weight=4)
def restart_proxies(system, deployment):
    for old in [pod.proxy.replace() for pod in system.pods[deployment] if pod.proxy]:
        old.signal(signal.SIGTERM)
    time.sleep(promises.HEARTBEAT_S)
    # A converted consumer pauses for its running handlers and a few seconds, and a Go consumer for up to 12 s more.
    pause_s = workload.SLOW_MS / 1000 + 5 + (12 if deployment == "go" else 0)
    groups = system.groups_of(deployment)
    # A proxy releases the messages that arrive for a receive which it has ended.
    released = {group.name: Cost(promises.POP_REDELIVERY_S) for group in groups if group.uses_grpc}
    return released | {group.name: Cost(pause_s) for group in groups if group.conversion}


@event(15, targets=PROXIED, role="proxy")
def kill_proxy(system, deployment):
    if proxy := _busy_pod(system, deployment).proxy:
        proxy.replace().kill()
    return _proxy_outage(system, deployment, 0)


@event(25, targets=PROXIED, role="proxy")
def freeze_proxy(system, deployment):
    proxy = _busy_pod(system, deployment).proxy
    with _frozen(proxy.process) if proxy else contextlib.nullcontext():
        time.sleep(SERVER_FREEZE_S)
    return _proxy_outage(system, deployment, SERVER_FREEZE_S)


def _switch_group(system, deployment, mode):
    (group,) = (group for group in system.groups_of(deployment) if group.conversion == "switch")
    if "conversion" in system.roles:
        system.watchers.command("group", "switch", group.name, "--to", mode, timeout_s=180)
    return {group.name: Cost(workload.SLOW_MS / 1000 + promises.GROUP_SWITCH_S)}


@event(15, targets=MESHED, role="conversion", rollback="switch-to-pull", weight=6)
def switch_to_pop(system, deployment):
    return _switch_group(system, deployment, "pop")


@event(15, targets=MESHED, weight=0)
def switch_to_pull(system, deployment):
    return _switch_group(system, deployment, "pull")


@event(30, targets=MESHED, role="conversion", rollback="add-flag", weight=4)
def remove_flag(system, deployment):
    system.without_flag.add(deployment)
    return roll(system, deployment)


@event(30, targets=MESHED, weight=0)
def add_flag(system, deployment):
    system.without_flag.discard(deployment)
    return roll(system, deployment)


@event(20, targets=MESHED, weight=0)
def mix_flags(system, deployment):
    """One pod is replaced by one whose proxy lists no group, and the other keeps its flags."""
    system.without_flag.add(deployment)
    old = system.pods[deployment][0]
    _start_successor(system, old, deployment)
    old.stop()
    return promises.members_change(system.groups_of(deployment), overlaps=True)


@event(30, targets=tuple(workload.UNFIT_GROUPS), weight=0)
def unfit_group(system, kind):
    """A listed group starts that must not be converted."""
    groups = [workload.UNFIT_GROUPS[kind]]
    if kind == "colliding":
        groups.insert(0, workload.NAMESAKE)
    for group in groups:
        system.add_group(group)
        time.sleep(promises.UNCOMMITTED_S)
    return promises.members_change(groups)


@event(10, weight=0)
def other_namespace(system: System) -> None:
    """A gRPC consumer starts in another namespace under a running group's name, and must take none of its messages."""
    (namesake,) = (group for group in system.groups if group.name == "grpc")
    pod = system.pods[namesake.deployment][0]
    system.consume(pod, dataclasses.replace(namesake, name="staging"), namespace="staging", client_group=namesake.name)
    pod.wait_for_commands()


def _occupy_keys(system: System, topic: str) -> None:
    """The next messages of each key must wait for a slow handler."""
    for _ in range(workload.KEYS[topic]):
        system.send(topic, work_ms=workload.SLOW_MS)


@event(30, weight=0)
def unordered_group(system: System) -> dict[str, Cost]:
    """A new group reads the FIFO topic, and nobody has made it ordered. It must get its messages in order, or none."""
    group = workload.Group("unordered", "direct", "grpc", workload.FIFO_TOPIC)
    for pod in system.pods[group.deployment]:
        system.consume(pod, group)
        pod.wait_for_commands()
    time.sleep(10)
    joined_at = time.time()
    _occupy_keys(system, group.topic)
    time.sleep(10)
    if system.ledger.calls[group.name]:
        system.ledger.add("group", at=joined_at, **dataclasses.asdict(group) | {"client": "fifo"})
    # The ordered group's keys share queues, so their slow handlers run in turn.
    return {"keyed-fifo": Cost(workload.KEYS[group.topic] * workload.SLOW_MS / 1000)}


# Brokers and name servers


def _recovered(system, outage_s, changes_master=True):
    system.cluster.wait_until_in_sync()
    return promises.broker_outage(system.groups, outage_s, changes_master)


def _drain_master(cluster):
    master = cluster.master()
    if cluster.controllers.is_gantry:
        cluster.controllers.command("drain", "--broker", master.address)
    else:
        cluster.elect(cluster.slaves()[0])
        cluster.wait_until_in_sync()
    return master


@event(40, weight=4)
def drain(system):
    drained = _drain_master(system.cluster)
    if system.cluster.controllers.is_gantry:
        system.cluster.controllers.command("drain", "--broker", drained.address, "--cancel")
    return _recovered(system, promises.PLANNED_SWITCH_S)


@event(40)
def elect(system):
    system.cluster.elect(system.random.choice(system.cluster.slaves()))
    return _recovered(system, promises.PLANNED_SWITCH_S)


@event(60)
def restart_master(system):
    drained = _drain_master(system.cluster)
    drained.terminate(60)
    drained.start().up()
    return _recovered(system, promises.PLANNED_SWITCH_S)


@event(50)
def kill_master(system):
    master = system.cluster.master()
    master.kill()
    system.cluster.master(other_than=master)
    master.start().up()
    return _recovered(system, promises.FAILOVER_S)


@event(50)
def freeze_master(system):
    master = system.cluster.master()
    master.suspend()
    try:
        system.cluster.master(other_than=master)
        time.sleep(promises.PLANNED_SWITCH_S)
    finally:
        master.resume()
    return _recovered(system, promises.FAILOVER_S)


@event(30)
def kill_slave(system):
    slave = system.random.choice(system.cluster.slaves())
    slave.kill()
    slave.start().up()
    return _recovered(system, promises.SLAVE_REMOVAL_S, changes_master=False)


@event(MACHINE_LOST_S + 30, targets=("slave", "master"), weight=0)
def lose_machine(system, role):
    """The broker returns with its store at a new address, as a pod does."""
    cluster, is_master = system.cluster, role == "master"
    broker = cluster.master() if is_master else system.random.choice(cluster.slaves())
    cluster.lose_machine(broker)
    time.sleep(MACHINE_LOST_S)
    cluster.start_on_new_machine(broker)
    return _recovered(system, promises.FAILOVER_S if is_master else promises.SLAVE_REMOVAL_S, is_master)


@event(30, weight=0)
def add_broker(system: System) -> dict[str, Cost]:
    system.cluster.add_second_broker(dict.fromkeys(workload.KEYS, workload.KEYED_QUEUES), workload.KEYED_GROUPS)
    for group in workload.KEYED_GROUPS:
        system.add_group(group)
    time.sleep(promises.REBALANCE_S)
    system.start_keyed_traffic()
    # The new producer is as cold as the others are at the start of a run.
    return promises.members_change(workload.KEYED_GROUPS) | {workload.KEYED: Cost(promises.HEARTBEAT_S)}


@event(BROKER_ABSENT_S + 30, weight=0)
def restart_broker(system: System) -> dict[str, Cost]:
    """The second broker stops while every key has a backlog. Sends may fail, but no key may lose its order."""
    for topic in workload.KEYS:
        _occupy_keys(system, topic)
    stopped_at = time.time()
    time.sleep(2)
    system.cluster.second_broker.terminate(60)
    time.sleep(BROKER_ABSENT_S)
    system.cluster.second_broker.start().up()
    outage_s = time.time() - stopped_at
    costs = promises.broker_outage(workload.KEYED_GROUPS, outage_s, changes_master=True)
    return {workload.KEYED: costs[workload.SHOP]} | {it.name: costs[it.name] for it in workload.KEYED_GROUPS}


@contextlib.contextmanager
def _waiting_offset_query(system: System, namesrv: str) -> Iterator[None]:
    """Another client of the quiet producer's proxy, if it has one, waits for the second broker's admin threads."""
    query = {"topic": workload.SIGNALS.topic, "queueId": "0", "bname": "broker-b"}
    if system.security.admin:
        query = wire.signed(query, b"", *system.security.admin)
    with wire.Connection(namesrv if "proxy" in system.roles else system.cluster.second_address) as connection:
        connection.socket.sendall(wire.request(codes.GET_MAX_OFFSET, query))
        yield


@event(40, weight=0)
def busy_admin_threads(system: System) -> None:
    """A frozen consumer occupies the second broker's admin threads. A producer that rarely sends must not notice."""
    namesrv, topic = system.start_quiet_producer(), workload.SIGNALS.topic
    busy = busy_broker.admin_threads_busy(system.cluster.second_address, topic, system.security.admin)
    with busy, _waiting_offset_query(system, namesrv):
        for _ in range(4):
            time.sleep(3)
            system.send(topic)
        time.sleep(1)


@event(40, weight=0)
def pause_broker(system: System) -> dict[str, Cost]:
    """The second broker pauses under a burst of one-way messages, which must all arrive."""
    namesrv = system.start_quiet_producer()
    system.cluster.second_broker.suspend()
    try:
        with _waiting_offset_query(system, namesrv):
            for _ in range(ONEWAY_BURST):
                system.send(workload.SIGNALS.topic, style="oneway", size=100_000)
                time.sleep(BROKER_PAUSE_S / ONEWAY_BURST)
    finally:
        system.cluster.second_broker.resume()
    groups = *workload.KEYED_GROUPS, workload.SIGNALS
    costs = promises.broker_outage(groups, BROKER_PAUSE_S, changes_master=False)
    return {workload.KEYED: costs[workload.SHOP]} | {it.name: costs[it.name] for it in groups}


@event(30, weight=1)
def restart_name_server(system):
    stopped_at = time.time()
    system.cluster.name_server.kill()
    system.cluster.name_server.start().up()
    system.cluster.wait_for_route("orders")
    # Only a client that starts meanwhile has no routes.
    return promises.members_change([it for it in system.groups if it.client == "job"], time.time() - stopped_at)


# Controllers


@event(10)
def kill_controller(system):
    leader = system.cluster.controllers.leader()
    leader.kill()
    system.cluster.controllers.leader()
    leader.start().up()


@event(SERVER_FREEZE_S)
def freeze_controller(system):
    leader = system.cluster.controllers.leader()
    leader.suspend()
    time.sleep(SERVER_FREEZE_S)
    leader.resume()


@event(10, role="controller")
def restart_controllers(system):
    system.cluster.controllers.restart_in_turn()


@event(10, targets=("replace", "remove-and-add", "transfer"), role="controller")
def change_controllers(system, procedure):
    controllers = system.cluster.controllers
    match procedure if controllers.is_gantry else None:
        case "replace":
            controllers.replace_leader()
        case "remove-and-add":
            controllers.remove_and_add_follower()
        case "transfer":
            controllers.command("transfer")


@event(20, targets=("backup", "survivor"), role="controller")
def rebuild_controllers(system, source):
    if system.cluster.controllers.is_gantry:
        system.cluster.controllers.rebuild(from_backup=source == "backup")
    return _recovered(system, promises.PLANNED_SWITCH_S, changes_master=False)


@event(45, role="migration", weight=10)
def migrate_and_roll_back(system):
    if "migration" in system.roles:
        system.cluster.controllers.migrate_to_gantry(system.cluster.namesrv)
        time.sleep(15)
        system.cluster.controllers.roll_back_to_apache()
