"""The policies of the chart gantry-sidecar and `gantry inject` give the same pods, rejections and warnings."""

import copy
import json
import re
import subprocess

import pytest
import yaml
from harness.api import ApiError
from harness.daemon import wait_until
from harness.sidecar import CHART, LABEL, PREFIX, Release, container, pod

TABLE = yaml.safe_load((CHART / "annotations.yaml").read_text())
OWN_ADDRESS = {"name": "NAMESRV_ADDR", "value": "other:9876"}
SIDECAR_ADDRESS = {"name": "NAMESRV_ADDR", "value": "127.0.0.1:19876"}
WHOLE_POD = {"cpu": "1", "memory": "256Mi"}
RESTRICTED = {
    "runAsNonRoot": True,
    "allowPrivilegeEscalation": False,
    "capabilities": {"drop": ["ALL"]},
    "seccompProfile": {"type": "RuntimeDefault"},
}
EVERYTHING = {
    "admin-port": "2001",
    "broker-ports": "3000-3003",
    "capture": "true",
    "capture-grpc-port": "8081",
    "capture-port": "9877",
    "consumer-groups": "a=a-canary, ns%b=ns%c",
    "cpu-limit": "1.5",
    "cpu-request": "1500m",
    "credentials-secret": "keys",
    "expose-admin": "true",
    "grpc-invisible": "90s",
    "grpc-port": "65535",
    "memory-limit": "1Gi",
    "memory-request": "1G",
    "name-servers": "",
    "port": "1024",
    "pull-via-pop": "a-canary,--check",
    "pull-via-pop-concurrency": "100",
    "pull-via-pop-orderly": "a-canary",
    "pull-via-pop-unordered": "a-live",
    "run-as-user": "1000680000",
    "upstream-ca-secret": "mq.ca",
    "wait-for-routes": "false",
    "xds": "a:1; [fd00::1]:18000",
    "xds-tls-secret": "007",
}


def with_ports(*ports, annotations=None, **fields):
    return pod(annotations, containers=[container(ports=[{"containerPort": port, **fields} for port in ports])])


def beside_istio(user):
    proxy = container("istio-proxy", restartPolicy="Always", securityContext={"runAsUser": user})
    return pod({"capture": "true"}, initContainers=[container("istio-init"), proxy, container("migrate")])


ACCEPTED = {
    "Istio": beside_istio(1337),
    "Istio with another user": beside_istio(1000689999),
    "Istio's older mode": pod(
        {"capture": "true"},
        initContainers=[container("istio-init")],
        containers=[container(), container("istio-proxy", securityContext={"runAsUser": 1337})],
    ),
    "Istio's user without Istio": pod({"capture": "true"}, securityContext={"runAsUser": 1337}),
    "label only": pod(),
    "every annotation": pod(EVERYTHING, volumes=[{"name": "data", "emptyDir": {}}]),
    "name servers": pod({"name-servers": "ns1:9876;ns2:9876", "xds-tls-secret": "unused"}),
    "defaults off": pod(dict.fromkeys(("cpu-request", "memory-request", "memory-limit", "run-as-user"), "")),
    "gRPC": pod({"grpc-port": "18081", "credentials-secret": "keys"}),
    "pull via POP": pod({"pull-via-pop": "billing", "credentials-secret": "keys", "grpc-invisible": "5m"}),
    "unused secret": pod({"credentials-secret": "keys"}),
    "capture": pod({"capture": "true", "consumer-groups": "a=b"}, containers=[container(env=[OWN_ADDRESS])]),
    "own addresses": pod(
        containers=[
            container("a", env=[{"name": "A", "value": "1"}, OWN_ADDRESS]),
            container("b", env=[{"name": "NAMESRV_ADDR", "valueFrom": {"secretKeyRef": {"name": "s", "key": "k"}}}]),
            container("c", env=[{"name": "OPTIONS", "value": "-Dns=$(NAMESRV_ADDR)"}]),
            container("d", env=[], envFrom=[{"configMapRef": {"name": "settings"}}]),
        ]
    ),
    "init containers": pod(initContainers=[container("migrate"), container("logs", restartPolicy="Always")]),
    "other ports": with_ports(8080, 8081, 9876, 9901),
    "a default broker port": with_ports(19763),
    "broker ports off": pod({"broker-ports": ""}),
    "a UDP port": with_ports(19876, protocol="UDP"),
    "a root pod": pod({"capture": "true"}, securityContext={"runAsUser": 0}, hostNetwork=False),
    "many containers": pod(
        EVERYTHING,
        containers=[
            container(f"c{i}", env=[{"name": f"V{j}", "value": "x"} for j in range(200)], ports=[{"containerPort": i}])
            for i in range(1, 21)
        ],
    ),
    "pod-level resources": pod(
        resources={"requests": WHOLE_POD, "limits": WHOLE_POD},
        containers=[container(resources={"requests": WHOLE_POD})],
    ),
    "a pod-level request": pod(
        resources={"requests": {"cpu": "1"}}, containers=[container(resources={"requests": {"cpu": "1"}})]
    ),
    "turned off": pod({"port": "anything"}, label="false"),
}

REJECTED = [
    (pod(label="enabled"), "label gantry-sidecar/inject: expected true or false"),
    (pod({"prot": "1", "zone": "a"}), "annotation gantry-sidecar/prot is unknown"),
    (pod({"inject": "true"}), "annotation gantry-sidecar/inject is unknown"),
    (pod({"port": ""}), "gantry-sidecar/port: expected a port"),
    (pod({"port": "1023"}), "gantry-sidecar/port: expected a port"),
    (pod({"grpc-port": "65536"}), "gantry-sidecar/grpc-port: expected a port"),
    (pod({"xds": "a:1 --admin-listen=:80"}), "gantry-sidecar/xds: expected host:port"),
    (pod({"xds": "a:1\n"}), "gantry-sidecar/xds: expected host:port"),
    (pod({"xds": "$(HOST):18000"}), "gantry-sidecar/xds: expected host:port"),
    (pod({"pull-via-pop": "a," * 3000 + "a"}), "gantry-sidecar/pull-via-pop: expected consumer groups"),
    (pod({"memory-limit": "64m"}), "gantry-sidecar/memory-limit: expected a memory quantity"),
    (pod({"run-as-user": "0"}), "gantry-sidecar/run-as-user: expected a user ID"),
    *((pod({name: "$(VALUE)"}), f"gantry-sidecar/{name}: expected") for name in TABLE["settings"]),
    (pod(hostNetwork=True), "hostNetwork"),
    (pod(os={"name": "windows"}), "Windows"),
    (pod({"xds": ""}), "exactly one of"),
    (pod({"xds": "a:1", "name-servers": "b:1"}), "exactly one of"),
    *((pod({"consumer-groups": text}), "one new name of its own") for text in ("a=a", "a=b,a=c", "a=c,b=c")),
    (pod({"consumer-groups": "a=b"}, containers=[container(env=[OWN_ADDRESS])]), "stay in their original groups"),
    (pod({"pull-via-pop-unordered": "b,c", "pull-via-pop-orderly": "a,b"}), "no group may also be in"),
    (pod({"capture": "true", "capture-grpc-port": "8081"}), "needs gantry-sidecar/grpc-port"),
    (pod({"capture": "true", "run-as-user": ""}), "a user ID that only the sidecar has"),
    (pod({"capture": "true"}, securityContext={"runAsUser": 19876}), "a user ID that only the sidecar has"),
    (
        pod({"capture": "true"}, initContainers=[container("init", securityContext={"runAsUser": 19876})]),
        "a user ID that only the sidecar has",
    ),
    *((pod({"broker-ports": text}), "at least 4 ports") for text in ("3000-3002", "4000-3000", "19800-19874")),
    (with_ports(3003, annotations={"broker-ports": "3000-3003"}), "at least 4 ports"),
    (with_ports(19876), "port 19876 has another use in this pod; change gantry-sidecar/port"),
    (with_ports(19901), "change gantry-sidecar/admin-port"),
    (with_ports(9876, annotations={"capture": "true"}), "change gantry-sidecar/capture-port"),
    (pod({"grpc-port": "19901"}), "port 19901 has another use"),
    (pod({"cpu-limit": "0.049"}), "cpu-request is above"),
    (pod({"memory-request": "1Gi", "memory-limit": "1G"}), "memory-request is above"),
]


def workload(kind, source, name="app"):
    template = {"metadata": {key: source["metadata"][key] for key in ("labels", "annotations")}, "spec": source["spec"]}
    template = copy.deepcopy(template)
    template["metadata"]["labels"]["app"] = name
    if kind in ("Job", "CronJob"):
        template["spec"]["restartPolicy"] = "Never"
        version, spec = "batch/v1", {"template": template}
        if kind == "CronJob":
            spec = {"schedule": "0 0 29 2 *", "jobTemplate": {"spec": spec}}
    elif kind == "ReplicationController":
        version, spec = "v1", {"template": template}
    else:
        version, spec = "apps/v1", {"selector": {"matchLabels": {"app": name}}, "template": template}
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec}


@pytest.fixture(scope="module")
def release(plane, helm):
    values = {"defaults": {"xds": "xds.mesh:18000"}}
    release = Release(plane, helm, "sidecar", values, ["--default", "xds=xds.mesh:18000"])
    yield release
    release.uninstall()


def injected(release, manifest, write=yaml.safe_dump):
    done = release.inject(write(manifest))
    assert done.returncode == 0, done.stderr
    return yaml.safe_load(done.stdout)


def sidecar_of(manifest):
    return next(one for one in manifest["spec"]["initContainers"] if one["name"] == "gantry-sidecar")


@pytest.mark.parametrize("manifest", ACCEPTED.values(), ids=ACCEPTED)
def test_the_policy_and_inject_give_the_same_pod_also_when_repeated(release, manifest):
    by_policy, by_inject = release.admit(manifest), injected(release, manifest)

    assert ("initContainers" in by_policy["spec"]) == (manifest["metadata"]["labels"][LABEL] == "true")
    # The policy does not apply in `default`, where the API server only adds its defaults.
    assert release.admit(by_inject, "default")["spec"] == by_policy["spec"]
    assert injected(release, manifest, json.dumps) == by_inject
    assert injected(release, by_inject) == by_inject
    assert release.admit(by_inject)["spec"] == by_policy["spec"]


@pytest.mark.parametrize(
    ("manifest", "ranges"),
    [
        (pod(), ["19700-19763"]),
        (pod({"broker-ports": "auto"}), ["19700-19763"]),
        (pod({"broker-ports": "3000-3003"}), ["3000-3003"]),
        (pod({"broker-ports": ""}), []),
        (with_ports(19700), []),
        (pod({"port": "19765"}), []),
    ],
)
def test_broker_ports_are_open_unless_the_pod_has_another_use_for_them(release, manifest, ranges):
    for one in (release.admit(manifest), injected(release, manifest)):
        arguments = [argument.partition("=") for argument in sidecar_of(one)["args"]]
        assert [value for flag, _, value in arguments if flag == "--broker-ports"] == ranges


def test_every_annotation_has_a_case():
    assert set(EVERYTHING) == set(TABLE["settings"])


@pytest.mark.parametrize(("manifest", "reason"), REJECTED, ids=[reason for _, reason in REJECTED])
def test_the_policy_and_inject_reject_in_the_same_words(release, manifest, reason):
    done = release.inject(yaml.safe_dump(manifest))

    assert (done.returncode, done.stdout) == (2, "")
    message = done.stderr.strip().partition("Pod app: ")[2]
    assert reason in message
    with pytest.raises(ApiError, match=f"denied request: {re.escape(message)}$"):
        release.admit(manifest)


def test_the_sidecar_comes_first_and_only_missing_addresses_are_set(release):
    spec = release.admit(ACCEPTED["init containers"])["spec"]
    own = release.admit(ACCEPTED["own addresses"])["spec"]["containers"]

    assert [one["name"] for one in spec["initContainers"]] == ["gantry-sidecar", "migrate", "logs"]
    assert spec["initContainers"][0]["restartPolicy"] == "Always"
    assert [one.get("env") for one in spec["initContainers"]] == [None, [SIDECAR_ADDRESS], [SIDECAR_ADDRESS]]
    before = [one["env"] for one in ACCEPTED["own addresses"]["spec"]["containers"]]
    assert [one["env"] for one in own] == [before[0], before[1], [SIDECAR_ADDRESS, *before[2]], [SIDECAR_ADDRESS]]


@pytest.mark.parametrize(
    ("case", "position", "mesh_user"),
    [
        ("Istio", 2, None),
        ("Istio with another user", 2, 1000689999),
        ("Istio's older mode", 0, None),
        ("Istio's user without Istio", 0, 19876),
    ],
)
def test_capture_follows_istio_and_exempts_only_its_proxy(release, case, position, mesh_user):
    capture, sidecar = release.admit(ACCEPTED[case])["spec"]["initContainers"][position : position + 2]

    assert (capture["name"], sidecar["name"]) == ("gantry-capture", "gantry-sidecar")
    assert capture["args"][4:] == ([f"--mesh-user={mesh_user}"] if mesh_user else [])


def test_built_in_admission_plugins_treat_both_results_alike(release):
    """The service account plugin mounts a token in every container, from a volume with a random name."""
    manifest = pod({"upstream-ca-secret": "ca"}, automountServiceAccountToken=True)

    pods = release.admit(manifest), release.admit(injected(release, manifest), "default")

    by_policy, by_inject = (re.sub(r"kube-api-access-\w+", "token", json.dumps(one["spec"])) for one in pods)
    assert by_policy == by_inject


def test_a_pod_without_the_label_is_left_alone(release):
    manifest = pod({"port": "anything"}, label=None)

    assert release.admit(manifest)["spec"] == release.admit(manifest, "default")["spec"]


def test_changed_annotations_replace_an_earlier_injection(release):
    wanted = pod({"consumer-groups": "a=b"}, initContainers=[container("migrate")])
    earlier = injected(release, pod(EVERYTHING, initContainers=[container("migrate")])) | {
        "metadata": wanted["metadata"]
    }

    expected = release.admit(wanted)["spec"]
    assert release.admit(earlier)["spec"] == expected
    assert release.admit(injected(release, earlier), "default")["spec"] == expected


def test_a_group_named_like_a_flag_stays_a_value(release, binary):
    arguments = sidecar_of(release.admit(pod({"pull-via-pop": "--tls-required", "grpc-port": "18081"})))["args"]

    assert "--pull-via-pop=--tls-required" in arguments
    # As a flag it would be rejected, for lack of a certificate.
    done = subprocess.run([binary, *arguments, "--check"], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr


def test_the_option_for_ordered_queues_reaches_the_proxy(release, binary):
    option = "pull-via-pop-orderly"
    arguments = sidecar_of(release.admit(pod({"pull-via-pop": "a, b", option: "b"})))["args"]

    assert [one for one in arguments if option in one] == [f"--{option}=b"]
    done = subprocess.run([binary, *arguments, "--check"], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr


def test_pod_security_restricted_admits_the_sidecar_but_not_capture(release):
    path, key = f"/api/v1/namespaces/{release.name}", "pod-security.kubernetes.io/enforce"
    containers = [container(securityContext=RESTRICTED)]

    def rejects_capture():
        return "NET_ADMIN" in release.apply(pod({"capture": "true"}, containers=containers)).stderr

    release.api.merge(path, {"metadata": {"labels": {key: "restricted"}}})
    try:
        wait_until(rejects_capture, 30, "enforcement")
        assert sidecar_of(release.admit(pod(EVERYTHING | {"capture": "false"}, containers=containers)))
    finally:
        release.api.merge(path, {"metadata": {"labels": {key: None}}})
        wait_until(lambda: not rejects_capture(), 30, "end of enforcement")


@pytest.mark.parametrize(
    "kind", ["Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "ReplicationController", "Job", "CronJob"]
)
def test_workloads_create_the_same_pods(release, kind):
    name = f"sidecar-{kind.lower()}"
    manifest = workload(kind, pod({"consumer-groups": "a=b"}), name)

    def created(namespace, text):
        release.api.apply(text, namespace)
        if kind == "CronJob":
            release.api.kubectl("create", "job", name, f"--from=cronjob/{name}", "-n", namespace)
        path = f"/api/v1/namespaces/{namespace}/pods?labelSelector=app%3D{name}"
        spec = wait_until(lambda: release.api.get(path)["items"], 60, "pods")[0]["spec"]
        release.api.kubectl("delete", f"{kind},job", name, "-n", namespace, "--ignore-not-found", "--wait=false")
        return spec["initContainers"], spec["containers"]

    text = yaml.safe_dump(manifest)
    assert created(release.name, text) == created("default", release.inject(text).stdout)


@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet", "DaemonSet", "Job", "CronJob"])
def test_a_bad_template_is_rejected_when_it_is_applied(release, kind):
    manifest = workload(kind, pod({"port": "http"}))

    for done in release.apply(manifest), release.inject(json.dumps(manifest)):
        assert done.returncode != 0
        assert "annotation gantry-sidecar/port: expected a port" in done.stderr


def test_an_older_workload_with_a_bad_template_can_be_scaled_but_not_rolled_out(plane, helm):
    plane.namespace("sidecar-later")
    manifest = workload("Deployment", pod({"port": "http"}))
    plane.api.apply(json.dumps(manifest), "sidecar-later")
    later = Release(plane, helm, "sidecar-later", {}, create_namespace=False)
    path = "/apis/apps/v1/namespaces/sidecar-later/deployments/app"
    try:
        plane.api.merge(path, {"spec": {"replicas": 0}})
        with pytest.raises(ApiError, match="expected a port"):
            plane.api.merge(path, {"spec": {"template": {"metadata": {"annotations": {"restarted": "now"}}}}})
    finally:
        later.uninstall()


def misplaced():
    manifest = workload("Deployment", pod())
    manifest["metadata"]["annotations"] = {PREFIX + "consumer-groups": "a=b"}
    return manifest


def with_env_from(prefix="", **fields):
    return pod(containers=[container(envFrom=[{"prefix": prefix, "secretRef": {"name": "s"}}], **fields)])


@pytest.mark.parametrize(
    ("manifest", "warning"),
    [
        (pod(containers=[container(env=[OWN_ADDRESS])]), "container app has its own NAMESRV_ADDR"),
        (with_env_from(), "container app has envFrom"),
        (workload("CronJob", with_env_from()), "container app has envFrom"),
        (misplaced(), "gantry-sidecar/consumer-groups has no effect here"),
        (workload("Deployment", with_env_from(env=[SIDECAR_ADDRESS])), None),
        (with_env_from("DB_"), None),
        (ACCEPTED["capture"], None),
    ],
)
def test_the_policy_and_inject_warn_alike(release, manifest, warning):
    for done in release.apply(manifest), release.inject(json.dumps(manifest)):
        assert done.returncode == 0, done.stderr
        assert warning in done.stderr if warning else done.stderr == ""


def test_chart_values_match_the_flags_of_inject(plane, helm):
    defaults = {"name-servers": "ns:9876", "run-as-user": 1000680000, "capture": True, "cpu-limit": 0.5}
    extra = '--stat-prefix=it\'s "<a>" \\'
    image = {"repository": "registry.example.com/gantry", "tag": "1", "pullPolicy": "Always"}
    flags = ["--image", "registry.example.com/gantry:1", "--image-pull-policy", "Always", f"--extra-arg={extra}"]
    flags += [f"--default={name}={str(value).lower()}" for name, value in defaults.items()]
    custom = Release(plane, helm, "sidecar-values", {"defaults": defaults, "image": image, "extraArgs": [extra]}, flags)
    try:
        for manifest in pod(), pod({"xds": "xds:18000", "capture": "false"}):
            by_policy = custom.admit(manifest)
            assert sidecar_of(by_policy)["args"][-1] == extra
            assert custom.admit(injected(custom, manifest), "default")["spec"] == by_policy["spec"]
    finally:
        custom.uninstall()


@pytest.mark.parametrize(
    ("value", "problem"),
    [
        ("defaults.port=80", "defaults.port: expected a port"),
        ("defaults.prot=1", "defaults.prot: unknown setting"),
        ("defaults.xds=a:1,defaults.name-servers=b:1", "only one of"),
        ("nameServers=a:1", "nameServers"),
    ],
)
def test_helm_names_a_bad_value(helm, value, problem):
    command = [helm, "template", CHART, "--kube-version", "1.36.0", "--set", value]

    assert problem in subprocess.run(command, capture_output=True, text=True, check=False).stderr


@pytest.mark.parametrize("profile", [None, *sorted(CHART.glob("profiles/*.yaml"))], ids=lambda path: path and path.stem)
def test_the_chart_passes_lint(helm, profile):
    command = [helm, "lint", "--strict", CHART, *(["-f", profile] if profile else [])]
    done = subprocess.run(command, capture_output=True, text=True, check=False)

    assert done.returncode == 0, done.stdout + done.stderr


def test_the_chart_has_the_current_common_templates():
    expected = (CHART.parent / "common.tpl").read_text().replace("CHART", CHART.name)
    assert (CHART / "templates/_common.tpl").read_text() == expected, "run tools/manifests"
