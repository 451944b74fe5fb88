"""The running application with its cluster and Gantry's roles."""

import dataclasses
import functools
import itertools
import random
import threading
import time
import traceback

from support.waiting import eventually

from . import costs, watchers, workload
from .cluster import Cluster
from .network import Network
from .pods import Pod, Proxy
from .security import Open, Secured


class Periodic:
    """Calls `action` on its own thread until `stop`. An exception becomes a problem in the ledger."""

    def __init__(self, action, interval_s, ledger):
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run, args=(action, interval_s, ledger), daemon=True)
        self._thread.start()

    def _run(self, action, interval_s, ledger):
        try:
            while not self._stopping.wait(interval_s):
                action()
        except Exception:
            ledger.add("problem", subject="background", text=traceback.format_exc(limit=-1))

    def stop(self):
        self._stopping.set()
        self._thread.join()


class System:
    def __init__(self, run, directory, stack, ledger):
        seed, roles = run.seed, run.active_roles
        self.roles, self.ledger = roles, ledger
        self._seed, self.directory, self._stack = seed, directory, stack
        self._pod_numbers = itertools.count()
        self._streams = {topic: self._messages(topic) for topic in (*workload.QUEUES, *workload.KEYS, "signals")}
        self._sending = threading.Lock()
        self.random = random.Random(f"{seed} targets")
        self.groups, self.queues = list(workload.GROUPS), dict(workload.QUEUES)
        self.without_flag = set()  # The deployments whose new proxies lack --pull-via-pop.
        self.message_changes = {}  # These replace the drawn fields of every new message.
        (directory / "failures").mkdir()

        network = Network(stack, "distant" in run.conditions, run.machines)
        self.security = Secured(directory, network.hosts) if "secured" in run.conditions else Open()
        self.cluster = Cluster(directory, stack, "controller" in roles, network, self.security)
        self.cluster.create_topics(self.queues)
        self.cluster.create_groups(self.groups)
        self._apache_grpc = None if "proxy" in roles else self.cluster.start_apache_proxy()
        self.pods = {}
        # If all JVMs loaded their classes at once, a client's first request could miss its timeout of 3 s.
        for deployment, count in workload.PODS.items():
            self.pods[deployment] = [self.start_pod(deployment) for _ in range(count)]
            for pod in self.pods[deployment]:
                pod.wait_for_commands()
        self.pods["shop"] = [self._start_producers()]
        for group in self.groups:
            ledger.add("group", **dataclasses.asdict(group))
        self._start_watchers()
        self.costs = costs.Costs()
        self._every(costs.SAMPLE_INTERVAL_S, self._sample_costs)
        self._traffic = [
            self._every(interval_s, functools.partial(self.send, topic))
            for topic, interval_s in workload.INTERVALS_S.items()
        ]

    def _every(self, interval_s, action):
        periodic = Periodic(action, interval_s, self.ledger)
        self._stack.callback(periodic.stop)
        return periodic

    def _start_watchers(self):
        self.watchers = watchers.Watchers(self.roles, self.cluster.namesrv, self.directory, self._stack, self.security)
        self._every(watchers.HPA_INTERVAL_S, lambda: self.watchers.poll_scalers(self.groups))
        if "commands" in self.roles:
            choices = random.Random(f"{self._seed} commands")
            self._every(watchers.COMMAND_INTERVAL_S, lambda: self.watchers.run_a_command(choices, self.groups))

    def _sample_costs(self):
        proxies = [pod.proxy.process for pod in self.all_pods() if pod.proxy]
        roles = {process.pid: process.command[1] for process in (*proxies, *self.watchers.processes) if process}
        if self.cluster.controllers.is_gantry:
            roles |= {node.pid: "controller" for node in self.cluster.controllers.nodes}
        self.costs.sample(roles, [broker.address for broker in self.cluster.brokers])

    def all_pods(self):
        return [pod for pods in list(self.pods.values()) for pod in pods]

    def groups_of(self, deployment):
        return [group for group in self.groups if group.deployment == deployment]

    def _conversion_options(self, deployment):
        if "conversion" not in self.roles or deployment in self.without_flag:
            return []
        listed = [group for group in self.groups_of(deployment) if group.conversion == "flag"]
        listed += [group for group in workload.UNFIT_GROUPS.values() if group.deployment == deployment]
        return [f"--pull-via-pop={group.name}" for group in listed]

    def start_pod(self, deployment):
        """Returns before its consumers have started."""
        name, proxy = f"{deployment}-{next(self._pod_numbers)}", None
        if "proxy" in self.roles and deployment != "monolith":
            options = [*self._conversion_options(deployment), *self.security.options("proxy")]
            proxy = Proxy(
                self.cluster.namesrv, options, self.directory / f"{name}-proxy", self._stack, self.security.admin
            )
        pod = Pod(name, self.directory, self._stack, self.ledger, self.security, proxy)
        for group in self.groups_of(deployment):
            self.consume(pod, group)
        return pod

    def _grpc_address(self, pod: Pod) -> str:
        return pod.proxy.grpc if pod.proxy else self._apache_grpc

    def consume(self, pod, group, **options):
        namesrv = pod.proxy.address if pod.proxy and group.deployment != "direct" else self.cluster.namesrv
        if pod.proxy and group.lists_name_server:
            namesrv += f";{self.cluster.namesrv}"
        options |= {"namesrv": namesrv, "grpc": self._grpc_address(pod)}
        pod.command("consume", group=group.name, client=group.client, topic=group.topic, tag=group.tag, **options)

    def add_group(self, group):
        self.groups = [*self.groups, group]
        for pod in self.pods[group.deployment]:
            self.consume(pod, group)
            pod.wait_for_commands()
        # A new group starts at the end of each queue, which it looks up just after its start.
        self.ledger.add("group", at=time.time() + 2, **dataclasses.asdict(group))

    def _start_producers(self):
        pod = self.start_pod("shop")
        pod.command("produce", producer=workload.SHOP, namesrv=pod.proxy.address if pod.proxy else self.cluster.namesrv)
        pod.command("produce", producer=workload.PROMPT, namesrv=self.cluster.namesrv, route_interval_ms=200)
        pod.wait_for_commands()
        return pod

    def start_keyed_traffic(self) -> None:
        (pod,) = self.pods["shop"]
        namesrv = pod.proxy.address if pod.proxy else self.cluster.namesrv
        pod.command("produce", producer=workload.KEYED, namesrv=namesrv, grpc=self._grpc_address(pod))
        pod.wait_for_commands()
        for topic in workload.KEYS:
            self._traffic.append(self._every(workload.KEYED_INTERVAL_S, functools.partial(self.send, topic)))

    def start_quiet_producer(self) -> str:
        """Replaces the previous one, so that its next heartbeat is about 30 s away. Returns its name server."""
        if workload.SIGNALS not in self.groups:
            self.cluster.add_topic_to_second_broker(workload.SIGNALS)
            self.add_group(workload.SIGNALS)
        for old in self.pods.get(workload.QUIET, ()):
            old.kill()
        (pod,) = self.pods[workload.QUIET] = [self.start_pod(workload.QUIET)]
        namesrv = pod.proxy.address if pod.proxy else self.cluster.namesrv
        pod.command("produce", producer=workload.QUIET, namesrv=namesrv)
        pod.wait_for_commands()
        time.sleep(3)
        first = self.send(workload.SIGNALS.topic)
        eventually(lambda: (sent := self.ledger.messages.get(first)) and (sent.acknowledged_at or sent.error), first)
        return namesrv

    def _messages(self, topic):
        choices = random.Random(f"{self._seed} {topic}")
        return (workload.draw_message(choices, topic, number) for number in itertools.count())

    def send(self, topic, **changes):
        with self._sending:
            message = next(self._streams[topic]) | self.message_changes | changes
            deployment = workload.QUIET if message["producer"] == workload.QUIET else "shop"
            self.pods[deployment][0].command("send", **message)
            return message["key"]

    def stop_traffic(self):
        for periodic in self._traffic:
            periodic.stop()
