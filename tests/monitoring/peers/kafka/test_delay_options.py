"""The delay-target options on a Kafka trigger."""

import pytest
from support import api_server
from support.waiting import eventually
from test_assignors import members


def test_sizes_the_backlog_once_rates_are_known(broker, scaler, name):
    broker.backlog(name, [101] * 6, [1] * 6)
    options = {"lagThreshold": "1000", "targetDelaySeconds": "10", "replicaCapacity": "20"}
    trigger = scaler.trigger(broker.bootstrap, name, **options)

    assert trigger.value() == 600
    eventually(lambda: trigger.value() == 6 * 1000, "1.5 x 100 late records / 10 s for each partition")


def test_declines_a_scale_out_for_one_partition(broker, scaler, name):
    broker.backlog(name, [501, 1, 1, 1], [1] * 4)
    with broker.member(name):
        plain = scaler.trigger(broker.bootstrap, name, lagThreshold="100")
        eventually(lambda: plain.value() == 400, "the value of four replicas")
        trigger = scaler.trigger(broker.bootstrap, name, lagThreshold="100", rebalanceCostSeconds="5")
        eventually(lambda: trigger.value() == 100, "the value of one replica")


@pytest.mark.parametrize(("sees_kubernetes", "size"), [(True, 1), (False, 3)])
def test_one_address_is_one_replica_only_until_a_new_hpa_shows_the_size(
    broker, gantry, name, tmp_path, sees_kubernetes, size
):
    """Without Kubernetes, they may be three pods behind their node's address."""
    broker.backlog(name, [1] * 12, [1] * 12)
    scaled_object = {"metadata": {"namespace": "tests", "name": name}, "spec": {"scaleTargetRef": {"name": name}}}
    with (
        api_server.serving(tmp_path, [scaled_object]) as kubeconfig,
        gantry.scaler(flags=["--kubeconfig", kubeconfig] if sees_kubernetes else []) as scaler,
        members(broker, name, [[name]] * 3, {}),
    ):
        trigger = scaler.trigger(broker.bootstrap, name, lagThreshold="100", targetDelaySeconds="600")
        trigger.active()  # KEDA's first request starts the scaler's watch of Kubernetes.
        eventually(lambda: trigger.value() == 100 * size, "present size", timeout_s=20)
