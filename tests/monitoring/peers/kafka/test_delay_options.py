"""The delay-target options on a Kafka trigger."""

from support.waiting import eventually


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
