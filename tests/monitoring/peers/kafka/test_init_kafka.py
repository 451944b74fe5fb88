"""`gantry init` and `gantry doctor -f` on Kafka. The end-to-end tests cover a real Streams application."""

import concurrent.futures
import contextlib
import time

import yaml
from gantry_process import UNCACHED, scrape
from kafka_broker import Broker
from local_kafka import background, free_ports
from support import ports, prometheus_server
from support.group_histories import Recorder, fixed_group, rates_of
from support.init_groups import comment_on, doctor, spec_of, trigger_of
from support.waiting import eventually


def init(gantry, broker, group, *arguments, watch="0s"):
    target = ["-g", group, "--deployment", "worker", "--watch", watch]
    return gantry.run("init", "--bootstrap-server", broker.bootstrap, *target, *arguments)


def test_measures_the_commit_interval_of_a_live_group(gantry, broker, name, tmp_path):
    broker.backlog(f"{name}.old", [1])
    broker.commit(name, f"{name}.old", [0])
    broker.backlog(name, [3000, 0, 0])
    with (
        broker.member(name, {"enable.auto.commit": True, "auto.commit.interval.ms": 2000}) as consumer,
        concurrent.futures.ThreadPoolExecutor() as pool,
    ):
        running = pool.submit(init, gantry, broker, name, "--values", tmp_path / "values.yaml", watch="12s")
        checking = pool.submit(gantry.run, "doctor", "--bootstrap-server", broker.bootstrap, "-g", name, "--watch=12s")
        while concurrent.futures.wait([running, checking], 0.05).not_done:
            consumer.poll(0)
        done = running.result()
        assert "about 2 s" in checking.result().stdout
        trigger = trigger_of(done)
        assert (trigger["source"], trigger["topic"], trigger["commitIntervalSeconds"]) == ("kafka", name, "2")
        assert f"offsets in {name}.old, but no assignment" in done.stdout
        assert (spec_of(done)["minReplicaCount"], spec_of(done)["maxReplicaCount"]) == (1, 3)
        code, findings = doctor(tmp_path / "object.yaml", done.stdout)
        assert code == 0 and "warning" not in findings, findings
    values = (tmp_path / "values.yaml").read_text()
    assert yaml.safe_load(values) == {"events": {"enabled": True}}  # A list of ports would close all others.
    assert f"add {broker.port} to networkPolicy.sourcePorts" in values


def test_scales_to_zero_only_with_a_stated_reset_policy(gantry, broker, name):
    broker.backlog(name, [5, 5], [1])
    done = init(gantry, broker, name)
    assert (trigger_of(done)["offsetResetPolicy"], spec_of(done)["minReplicaCount"]) == ("earliest", 1)
    assert all(comment_on(done, key).startswith("ASSUMED") for key in ("offsetResetPolicy", "commitIntervalSeconds"))
    for policy, minimum in {"earliest": 0, "latest": 1}.items():
        done = init(gantry, broker, name, "--offset-reset-policy", policy)
        assert (trigger_of(done)["offsetResetPolicy"], spec_of(done)["minReplicaCount"]) == (policy, minimum)
    done = init(gantry, broker, name, "--min-replicas", "0")
    assert (trigger_of(done)["offsetResetPolicy"], spec_of(done)["minReplicaCount"]) == ("latest", 0)
    for arguments in ([], ["--topic", name]):
        done = init(gantry, broker, "misspelled", *arguments)
        assert (done.returncode, done.stdout) == (1, "") and "no committed offsets" in done.stderr


def test_another_group_on_the_same_hosts_keeps_one_replica(gantry, broker, name):
    other, earliest = f"{name}.other", ("--offset-reset-policy", "earliest")
    broker.backlog(name, [5, 5], [1, 1])
    broker.backlog(other, [5, 5, 5], [1, 1, 1])
    with broker.member(name), broker.member(other):
        alone = init(gantry, broker, name, *earliest)
        both = init(gantry, broker, name, "-g", other, *earliest)
    assert other in alone.stdout and spec_of(alone)["minReplicaCount"] == 1
    assert [one["metadata"]["consumerGroup"] for one in spec_of(both)["triggers"]] == [name, other]
    assert (spec_of(both)["minReplicaCount"], spec_of(both)["maxReplicaCount"]) == (0, 3)


def test_a_latest_consumer_that_never_commits_in_some_partitions(gantry, broker, name):
    broker.backlog(name, [500] * 4)
    [port] = free_ports(1)
    exporting = ["--bootstrap-server", broker.bootstrap, f"--listen=127.0.0.1:{port}", "--interval=500ms"]
    with (
        broker.member(name, {"auto.offset.reset": "latest"}) as consumer,
        gantry.server(port, "exporter", *exporting, "--status-window=2s", f"--group.filter={name}"),
        gantry.scaler(UNCACHED | {"persistentLagAfter": "1s"}) as scaler,
    ):
        eventually(lambda: broker.produce(name, [1]) or consumer.consume(100, 1), "new record")
        consumer.consume(100, 1)
        consumer.commit(asynchronous=False)
        assert "but not in 3 partitions with records" in init(gantry, broker, name).stdout
        done = init(gantry, broker, name, watch="6s")
        assert (trigger_of(done)["offsetResetPolicy"], spec_of(done)["minReplicaCount"]) == ("latest", 1)
        assert scaler.trigger(broker.bootstrap, name, **trigger_of(done)).value() <= int(
            trigger_of(done)["lagThreshold"]
        )
        assert ("gantry_kafka_consumergroup_status", name, "ok") in scrape(port)
        trigger = scaler.trigger(broker.bootstrap, name, offsetResetPolicy="earliest", excludePersistentLag="true")
        eventually(lambda: trigger.value() == 0, "exclusion of the old records")


def test_counts_stream_threads(gantry, broker, name):
    broker.backlog(name, [0] * 7)
    with contextlib.ExitStack() as stack:
        first = stack.enter_context(broker.member(name, {"client.id": "app-1-StreamThread-1-consumer"}))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            joining = pool.submit(
                stack.enter_context, broker.member(name, {"client.id": "app-1-StreamThread-2-consumer"})
            )
            eventually(lambda: first.poll(0.1) or joining.done())
        done = init(gantry, broker, name)
    assert (trigger_of(done)["consumersPerReplica"], spec_of(done)["maxReplicaCount"]) == ("2", 4)


def test_doctor_reads_the_value(gantry, broker, name, tmp_path):
    broker.backlog(name, [30, 12], [5, 2])
    manifest, path = yaml.safe_load(init(gantry, broker, name, "--max-replicas", "9").stdout), tmp_path / "object.yaml"
    trigger = manifest["spec"]["triggers"][0]["metadata"]
    del trigger["targetDelaySeconds"]
    trigger["lagThreshold"] = "20"
    code, findings = doctor(path, manifest)
    assert code == 0 and "lag = 35, target 20: 2 replicas, active" in findings, findings
    assert "warning worker maximum: 9, and 2 partitions can keep 2 replicas busy" in findings
    trigger["credentials"] = "shop"
    code, findings = doctor(path, manifest)
    assert code == 1 and "--command-config" in findings
    assert doctor(path, manifest, "--bootstrap-server", broker.bootstrap)[0] == 0
    trigger["topic"] = "missing"
    code, findings = doctor(path, manifest, "--bootstrap-server", broker.bootstrap)
    assert code == 1 and "topic missing does not exist" in findings


def test_finds_the_exporters_series_in_prometheus(gantry, broker, name, tmp_path):
    broker.backlog(name, [5, 5], [5, 5])
    prometheus, exporter = free_ports(2)
    job = {"job_name": "lag", "scrape_interval": "500ms", "static_configs": [{"targets": [f"127.0.0.1:{exporter}"]}]}
    (tmp_path / "prometheus.yaml").write_text(yaml.safe_dump({"scrape_configs": [job]}))
    files = [f"--config.file={tmp_path}/prometheus.yaml", f"--storage.tsdb.path={tmp_path}/tsdb"]
    exporting = ["--bootstrap-server", broker.bootstrap, "--listen", f"127.0.0.1:{exporter}", "--interval=1s"]
    history = ["--prometheus", f"http://127.0.0.1:{prometheus}", "--range=1m", "--capacity=50", "--replicas=2"]
    with (
        background(["prometheus", f"--web.listen-address=127.0.0.1:{prometheus}", *files], tmp_path / "prometheus.log"),
        gantry.server(exporter, "exporter", *exporting),
    ):

        def is_simulated():
            broker.produce(name, [10, 10])
            return "Simulated with this file" in init(gantry, broker, name, *history).stdout

        eventually(is_simulated, "simulation")


def test_two_redpanda_clusters_with_one_topic_are_not_mixed(gantry, broker, name, tmp_path):
    def series_of(region, rate):
        history = fixed_group(name, rates_of(lambda _: rate, 1), 2, 1000, 2)
        history.topic = name
        return Recorder("redpanda", int(time.time()), {"region": region}).record(history)

    broker.backlog(name, [5, 5], [5, 5])
    with prometheus_server.holding(tmp_path, [*series_of("eu", 50), *series_of("us", 900)]) as url:
        flags = ["--prometheus", url, "--range=1d", "--capacity=40"]
        mixed, chosen = (init(gantry, broker, name, *flags, *more).stdout for more in ([], ['--selector=region="eu"']))
    assert "Load:" not in mixed and "pass --selector" in mixed
    assert "up to 50 " in chosen


def test_a_password_is_referred_to_by_name(gantry, name, tmp_path):
    secured, password = Broker(tmp_path / "broker"), "correct-horse"
    address = ports.free_address()
    listeners = f"PLAINTEXT://{secured.bootstrap},SASL://{address},CONTROLLER://127.0.0.1:{secured.controller_port}"
    login = "org.apache.kafka.common.security.plain.PlainLoginModule required"
    secured.settings = {
        "listeners": listeners,
        "advertised.listeners": listeners,
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT",
        "sasl.enabled.mechanisms": "PLAIN",
        "listener.name.sasl.plain.sasl.jaas.config": f'{login} user_reader="{password}";',
    }
    properties, values = tmp_path / "client.properties", tmp_path / "values.yaml"
    properties.write_text(
        f"bootstrap.servers={address}\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
        f'sasl.jaas.config={login} username="reader" password="{password}";\n'
    )
    with secured:
        secured.backlog(name, [5], [2])
        target = ["-g", name, "--deployment", "worker", "--watch", "0s", "--values", values]
        done = gantry.run("init", "--command-config", properties, *target)
        assert (trigger_of(done)["bootstrapServers"], trigger_of(done)["credentials"]) == (address, "kafka")
        assert password not in done.stdout + done.stderr + values.read_text()
        assert doctor(tmp_path / "object.yaml", done.stdout, "--command-config", properties)[0] == 0
