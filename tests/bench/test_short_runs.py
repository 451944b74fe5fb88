"""Runs every benchmark at a small size, so that the commands behind the published figures keep working."""

import os
import re
import shlex
import shutil
import sys

import pytest
from harness import binaries
from support import gantry, netns
from support.process import Process

BENCH = gantry.ROOT / "bench"
TABLE, JSON_LINE = r"(?m)^\| .*\d.* \|$", r'(?m)^\{".*\d.*\}$'


def kubernetes():
    return binaries.locate()[1]


def real_nodes():
    return netns.lacking() or binaries.node()[1]


def istio():
    return netns.lacking() or binaries.istio()[1]


def go():
    return None if shutil.which("go") else "Go is not installed"


def run(command, prints=TABLE, *needs):
    """`prints` matches a measured figure. Each of `needs` returns what the machine lacks. {new} is a new directory."""
    return pytest.param(command, prints, needs, id=re.sub(r"\W+", "-", " ".join(command.split()[:2])))


RUNS = [
    run("app/commands --groups 10 --messages 20"),
    run("app/soak --minutes 1", r"memory_kib"),
    run("autoscaling/activation 9", r"activation by push.*\d", kubernetes),
    run("autoscaling/apache_proxy --minutes 0.5"),
    run("autoscaling/delay_targets --targets 20 --period 1"),
    run("autoscaling/disturbed_readings lost-broker --seconds 30"),
    run("autoscaling/doctor --groups 10 --objects 3", JSON_LINE),
    run("autoscaling/init --queues 16 --groups 10 --runs 1", r"median \d"),
    run("autoscaling/init_all cluster --workloads 6 --minutes 0.5", TABLE, kubernetes),
    run("autoscaling/init_all memory --pods 200 --groups 4 --watch 1"),
    run("autoscaling/java_consumers {new} --kinds heavy-tail --minutes 0.5", TABLE, kubernetes),
    run("autoscaling/kafka_consumers --seeds 1 --named timer franz --minutes 0.5", TABLE, go),
    run("autoscaling/kafka_scaling_cost --only small-kip-1071"),
    run("autoscaling/kafka_users reading users groups --users 5 --groups 10 --rounds 1 --interval 3", JSON_LINE),
    run("autoscaling/kafka_streams --smoke"),
    run("autoscaling/kafka_streams --real --smoke", r"exact"),
    run("autoscaling/lost_node --rounds 1 --objects 4", TABLE, real_nodes),
    run("autoscaling/observe_twin {new} --minutes 1.5", TABLE, kubernetes),
    run("autoscaling/periodic_batches --cases rocketmq kafka --minutes 0.5", TABLE, kubernetes),
    run("autoscaling/routine_events --cases update --minutes 0.5", TABLE, kubernetes),
    run("autoscaling/scaler 2", JSON_LINE),
    run("autoscaling/scaler_events --objects 50 --seconds 2 --variants dashboard events", JSON_LINE),
    run("autoscaling/scaling_policies --short"),
    run("autoscaling/shared_limits --minutes 0.5", TABLE, go),
    run("autoscaling/shortened_day {new} --minutes 0.5 --thresholds 100", TABLE, kubernetes),
    run("autoscaling/simulator_accuracy"),
    run("autoscaling/survey accuracy --groups 3"),
    run("autoscaling/survey_twin {new} --minutes 1"),
    run("embedded_broker/broker --smoke --output {new}"),
    run("embedded_broker/lite_topics --count 100 --idle 1", JSON_LINE),
    run("failover/controller --smoke --output {new}"),
    run("failover/controller_overload --fleet-sets 10 --share 1", JSON_LINE),
    run("failover/distant_drain --groups 20 --count 1", JSON_LINE, netns.lacking),
    run("failover/failover switches --count 1", JSON_LINE, netns.lacking),
    run("failover/failover faults --faults master-killed", JSON_LINE, netns.lacking),
    run("failover/mass_failover --sets 30 --settle 1", r'"left": 0, "without_present_offsets": 0'),
    run("failover/proxied_switch --count 1", TABLE, netns.lacking, go),
    run("failover/heartbeats --sets 10 --seconds 3", r"per heartbeat: \d"),
    run("mesh/acl {gantry} --rounds 2", r"ratio \d"),
    run("mesh/conversion_cost --smoke", JSON_LINE),
    run("mesh/conversion_twin --smoke", JSON_LINE),
    run("mesh/grpc_leases --messages 200 --periods 0.2 --proxies gantry --balancers haproxy", JSON_LINE),
    run("mesh/grpc_proxy --smoke --output {new}"),
    run("mesh/instructions {gantry} --rounds 2", r"ratio \d"),
    run("mesh/istio --rounds 1 --messages 50", TABLE, istio),
    run("mesh/proxy --smoke --output {new}"),
    run("mesh/proxy_tls --smoke --output {new}"),
    run("mesh/pull_via_pop --smoke --output {new}"),
    run("mesh/xds --smoke --output {new}", TABLE, go),
    # These two peers are in no package registry.
    run("monitoring/exporter --smoke --without-peers --output {new}"),
    run("monitoring/kafka_cluster_size scaler lag exporter --groups 30 --rounds 1 --interval 2", JSON_LINE),
    run("monitoring/kafka_exporter --smoke --without-peers --output {new}"),
    run("monitoring/group_list --groups 4 --topics 2 --rounds 1"),
    run("monitoring/kafka partitions groups silent --seconds 5 --thousands 1 --groups 10", JSON_LINE),
    run("monitoring/kafka keda --seconds 5 --scaled-objects 2", JSON_LINE, kubernetes),
    run("monitoring/lag_reading"),
]


def test_every_benchmark_has_a_short_run_and_a_published_figure():
    scripts = {
        str(path.relative_to(BENCH)) for path in BENCH.glob("*/*") if path.is_file() and os.access(path, os.X_OK)
    }
    assert scripts == {one.values[0].split()[0] for one in RUNS}
    pages = [gantry.ROOT / "Makefile", *(gantry.ROOT / "docs").rglob("*.md"), *BENCH.glob("reports/*.md")]
    assert scripts <= {name for page in pages for name in re.findall(r"\bbench/(\w+/\w+)", page.read_text())}


@pytest.mark.long
@pytest.mark.seconds(1260)
@pytest.mark.parametrize(("command", "prints", "needs"), RUNS)
def test_a_short_run_prints_a_figure(tmp_path, command, prints, needs):
    for lacking in needs:
        if reason := lacking():
            pytest.skip(reason)
    script, *arguments = (word.format(new=tmp_path / "new", gantry=gantry.path()) for word in shlex.split(command))
    path = os.pathsep.join([os.path.dirname(sys.executable), *os.get_exec_path()])  # It has the tests' packages.
    process = Process([BENCH / script, *arguments], env={"PATH": path})
    try:
        assert process.wait(1200) == 0, process.tail()
    finally:
        process.interrupt()  # It then stops its servers.
        process.wait(50)
    print(*process.out, sep="\n")
    assert re.search(prints, "\n".join(process.out)), process.tail()
