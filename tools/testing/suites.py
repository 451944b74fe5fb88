"""The table of test suites. docs/development/testing.md describes the tiers."""

import dataclasses
from typing import Literal

from .architecture import FOLDERS, GROUPS, ROOT, cpp_programs, cpp_tested_folders


@dataclasses.dataclass(frozen=True)
class Suite:
    name: str
    runner: Literal["pytest", "ctest", "command"]
    arguments: tuple[str, ...]
    covers: tuple[str, ...] = ()  # The folders of src/GROUP, and the other top-level folders, that it tests.
    timeout_minutes: float = 20  # Without its build.
    preset: str = "release"
    targets: tuple[str, ...] = ("gantry",)  # Ninja targets to build first.
    workers: int = 2  # Tests that ctest runs at once.
    alone: bool = True  # Otherwise it runs beside another suite.
    long: bool = False  # Only in `make check-all`. A pytest suite then runs the tests marked long.
    binary: str = ""  # Replaces the preset's binary in a pytest suite.
    removes_programs: bool = False  # Its targets are deleted once they have passed, to save disk space.


# A peer suite uses about half a core. On two cores, more than two overload the Java brokers, which then reject sends.
SUITES_AT_ONCE = 2
ALL_CPP = ("-L", "^(unit|input|integration)-")
WITHOUT_LONG_SIMULATIONS = ("-E", r"^unit\.(ScenariosLong/|Drawn)")
# These start clusters of their own. They run apart from the shared Java brokers, which use CPU even when idle.
PROXY_FAULTS = tuple(
    f"tests/mesh/peers/proxy/test_{name}.py" for name in ("proxy_faults", "proxy_replaced", "memory_limit")
)
# These wait for visits and for expiring offsets in real time.
KAFKA_IDLE = tuple(f"tests/monitoring/peers/kafka/test_{name}.py" for name in ("doubts", "idle_workloads"))
# These size and scale Kafka consumers. They take about as long as the other Kafka tests together.
KAFKA_SCALING = tuple(
    f"tests/monitoring/peers/kafka/test_{name}.py"
    for name in (
        "assignors",
        "demo",
        "init_all_kafka",
        "init_kafka",
        "keda_takeover",
        "shared_scaler",
        "streams",
        "streams_measurements",
        "streams_tasks",
        "up",
    )
)
KAFKA = "kafka source_kafka exporter init doctor up examples"

PURE_FOLDERS = tuple(
    name for name, folder in FOLDERS.items() if folder.pure and (ROOT / "tests" / folder.group / "unit" / name).is_dir()
)
# One test of each product against its real peer. The tests of one entry share their peers.
SMOKE_TESTS = {
    "keda": (
        "tests/autoscaling/peers/e2e/test_keda_scaling.py::"
        "test_GivenLagThatComesAndGoes_WhenKedaAsksTheScaler_ThenReplicasGoFromZeroToOneToManyAndBack[java]",
        "tests/autoscaling/peers/e2e/test_simulate_parity.py",
    ),
    "rocketmq": (
        "tests/embedded_broker/peers/interop/test_java_client.py::"
        "test_given_300_messages_when_pushed_concurrently_then_each_comes_once[gantry]",
        "tests/embedded_broker/peers/interop/test_java_client.py::"
        "test_given_the_pop_consumer_when_sent_then_each_message_comes_once[gantry]",
        "tests/mesh/peers/proxy/test_two_brokers.py::"
        "test_given_two_brokers_then_messages_of_both_come_once_and_in_order[behind_one_port-push]",
        "tests/mesh/peers/pull_via_pop/test_delivery.py::"
        "test_eight_consumers_share_two_queues_through_two_proxies[push-apache-java]",
        "tests/monitoring/peers/exporter/test_exporter.py::"
        "test_given_lag_then_the_series_are_what_gantry_lag_and_mqadmin_say[java]",
    ),
    "scaler": (
        "tests/monitoring/peers/lag/test_truth_table.py::test_filter_of_connected_consumers_needs_no_option[5.3.3-tag]",
    ),
    "xds": ("tests/mesh/peers/xds/test_proxy_java.py::test_messages_of_both_brokers_arrive_once[push]",),
    "kafka": ("tests/monitoring/peers/kafka/test_up.py::test_scales_out_and_back[kafka trigger without a topic]",),
    "controller": (
        "tests/failover/peers/controller/test_controller_peers.py::test_given_two_replicas_when_the_master_is_killed"
        "_then_the_other_is_elected_and_the_old_one_comes_back_as_a_slave[gantry-3]",
    ),
}


def _python(name: str, paths: str, covers: str, *options: str, minutes: float = 20, alone: bool = False) -> Suite:
    arguments = (*(f"tests/{path}" for path in paths.split()), *options)
    return Suite(name, "pytest", arguments, tuple(covers.split()), minutes, alone=alone)


def _cpp(name: str, kind: str, preset: str = "release", workers: int = 2) -> list[Suite]:
    """A suite for each group that has tests of this kind. tests/CMakeLists.txt sets the labels."""
    return [
        Suite(
            f"{name}-{group}",
            "ctest",
            ("-L", f"^{kind}-{group}/"),
            cpp_tested_folders(group, kind),
            preset=preset,
            targets=(f"{kind}-{group}",),
            workers=workers,
        )
        for group in GROUPS
        if cpp_tested_folders(group, kind)
    ]


def _by_folder(name: str, preset: str) -> list[Suite]:
    """All C++ tests, one program at a time. Together, the programs would not fit on a hosted runner's disk."""
    return [
        Suite(
            f"{name}-{program.removeprefix('unit_')}",
            "ctest",
            ("-L", f"^{label}$"),
            preset=preset,
            targets=(program,),
            removes_programs=True,
        )
        for program, label in cpp_programs().items()
    ]


LINT_TARGETS = ("gantry_messages", "gantry_rocketmq_v2", "gantry_version")  # They generate headers.
LINT = Suite("lint", "command", ("tools/lint",), timeout_minutes=30, targets=LINT_TARGETS)
CHECKS = [
    _python(
        "tools",
        "architecture tools bench application/test_checker.py fleet/test_checker.py fleet/test_wrong_readers.py",
        "tools",
    ),
    _python("compat", "compat", "compat cli broker store controller raft"),
    _python("docs", "docs", "docs cli examples", "--ignore=tests/docs/test_site.py"),
]

# `make test`. The longest suites start first, and the unit tests are compiled while they run.
QUICK = [
    *(Suite(f"smoke-{name}", "pytest", tests, alone=False) for name, tests in SMOKE_TESTS.items()),
    *CHECKS,
    Suite(
        "unit-pure",
        "ctest",
        ("-L", f"/({'|'.join(PURE_FOLDERS)})$", *WITHOUT_LONG_SIMULATIONS),
        targets=tuple(f"unit_{folder}" for folder in PURE_FOLDERS),
        timeout_minutes=10,
    ),
]

PROXY = "proxy routing route_config settings authorization"
CONTROLLER = "controller raft replication"
SOURCES = "scaling triggers scrape source_cron source_prometheus source_rocketmq"
SIMULATOR = "simulator survey workload_model timeseries policy_file"

# Suites with real peers. They start in this order, so the longest come first.
PEERS = [
    _python("interop", "embedded_broker/peers", "broker store rocketmq remoting queueing sql92 cli bench"),
    _python("proxy", "mesh/peers/proxy", PROXY, *(f"--ignore={file}" for file in PROXY_FAULTS)),
    _python(
        "e2e",
        "autoscaling/peers/e2e",
        "scaler metrics_api kube kube_api scaling triggers simulator init injection capture deploy",
        minutes=30,
    ),
    _python("kafka", "monitoring/peers/kafka", KAFKA, *(f"--ignore={file}" for file in (*KAFKA_IDLE, *KAFKA_SCALING))),
    Suite("kafka-scaling", "pytest", KAFKA_SCALING, tuple(KAFKA.split()), alone=False),
    _python("lag", "monitoring/peers/lag", "lag backlog source_rocketmq doctor"),
    _python("pull-via-pop", "mesh/peers/pull_via_pop", "pull_via_pop proxy doctor", minutes=30),
    _python("grpc", "protocol/peers/grpc", "messaging messaging_server rpc broker proxy authorization"),
    _python("xds", "mesh/peers/xds", "xds xds_client xds_server route_config routing proxy"),
    _python("exporter", "monitoring/peers/exporter", "exporter lag backlog prometheus"),
    _python("chaos", "failover/peers/chaos", CONTROLLER),
    _python("deploy", "deploy", "injection yaml settings doctor deploy tools"),
    _python("sources", "autoscaling/peers/sources", f"{SOURCES} {SIMULATOR} autoscaler workload up init doctor"),
    Suite("kafka-idle", "pytest", KAFKA_IDLE, ("kafka", "source_kafka", "triggers", "scaler")),
    _python("faults-controller", "failover/peers/controller", f"{CONTROLLER} doctor", alone=True),
    Suite("faults-proxy", "pytest", PROXY_FAULTS, ("proxy", "routing")),
]

# Stops and crashes every server role, with Gantry's own broker as the peer.
STOP = _python("stop", "app/peers/stop", "net http rpc remoting proxy xds_server exporter scaler controller broker up")

# The named regressions. Its tests marked long draw new seeds.
APPLICATION = _python(
    "application", "application/test_application.py", "", "-k", "not test_one_seed", minutes=25, alone=True
)

# One seed of the fleet test. Its tests marked long run the scenarios and draw new seeds.
FLEET = _python(
    "fleet",
    "fleet/test_fleet.py fleet/test_stalled_reader.py",
    "lag backlog exporter rocketmq source_rocketmq triggers",
    alone=True,
)

# Code that only Python tests reach, on the binary with the address sanitizer.
SANITIZED = [
    dataclasses.replace(suite, preset="asan", alone=True)
    for suite in (
        _python("asan-grpc", "protocol/peers/grpc", "messaging messaging_server", minutes=30),
        _python("asan-inject", "deploy/test_inject.py", "injection"),
        dataclasses.replace(STOP, name="asan-stop"),
    )
]

# `make test-full`, after LINT
FULL = [
    *CHECKS,
    _python("site", "docs/test_site.py", "docs tools"),
    *PEERS,
    STOP,
    *_cpp("unit", "unit"),
    *_cpp("integration", "integration", workers=3),
    *_cpp("asan", "input", preset="asan"),
    *SANITIZED,
    Suite("web", "ctest", ("-L", "web"), ("web",), targets=("gantry", "web_test_packages")),
    FLEET,
    APPLICATION,
]
FUZZ_BUILD = Suite("fuzz-build", "command", ("tests/fuzz/run", "0"), ("fuzz",), timeout_minutes=30, targets=())

# What tools/coverage runs on its binary after the C++ tests. Without optimization, `gantry init` cannot simulate two
# weeks of load within the tests' timeout.
WITHOUT_TWO_WEEKS = "--deselect=tests/autoscaling/peers/sources/test_prometheus_load.py::test_init_"
COVERED = [
    dataclasses.replace(
        suite,
        name=f"coverage-{suite.name}",
        arguments=(*suite.arguments, WITHOUT_TWO_WEEKS),
        preset="coverage",
        targets=(),
        timeout_minutes=40,
    )
    for suite in (
        *(suite for suite in PEERS if suite.name in ("proxy", "lag", "pull-via-pop", "grpc", "xds", "sources")),
        _python("sidecar", "deploy/test_inject.py autoscaling/peers/e2e/test_sidecar_policy.py", "injection"),
        _python("deploy", "deploy/test_observed_report.py deploy/test_proxy_acl.py", "simulator authorization"),
    )
]

# What `make check-all` adds
LONG = [
    dataclasses.replace(suite, name=name, long=True, alone=True, timeout_minutes=120)
    for name, suite in {
        **{suite.name: suite for suite in _cpp("input", "input")},
        **{suite.name: suite for suite in (*_by_folder("tsan", "tsan"), *_by_folder("ubsan", "asan-ubsan"))},
        **{f"long-{suite.name}": suite for suite in PEERS if suite.name not in ("chaos", "deploy")},
        "long-fleet": FLEET,
        "long-application": APPLICATION,
        "istio": _python("", "mesh/peers/istio", "proxy deploy"),
        "bench": dataclasses.replace(_python("", "bench", ""), targets=("gantry", "scaler_bench")),
        "portable": _python("", "portable/test_dist.py", ""),
        "readme": Suite("", "pytest", ("tests/portable/test_readme.py",), targets=()),
        "coverage": Suite("", "command", ("tools/coverage",), targets=()),
        "linters": dataclasses.replace(_python("", "tools/test_planted_faults.py", ""), targets=()),
        "analyzer": dataclasses.replace(LINT, arguments=("tools/lint", "--analyze")),
        "mutation": Suite("", "command", ("tools/mutate",), targets=()),
        "fuzz": Suite("", "command", ("tests/fuzz/run", "60"), targets=()),
    }.items()
]
