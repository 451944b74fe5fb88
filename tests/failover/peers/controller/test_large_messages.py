"""A large message is replicated in chunks, so a change of master can find a slave in the middle of one."""

import concurrent.futures
import contextlib
import threading

import pytest
from support import netns, replica_cluster, wire
from support.codes import SEND_MESSAGE

SENDERS, SENDS_MAX = 3, 60
FIELDS = {"producerGroup": "large", "topic": replica_cluster.TOPIC, "defaultTopic": "TBW102"}
FIELDS |= dict.fromkeys(("defaultTopicQueueNums", "queueId", "sysFlag", "bornTimestamp", "flag"), "0")


@contextlib.contextmanager
def large_messages_in_flight(master):
    acknowledged = threading.Event()

    def send_until_rejected():
        with contextlib.suppress(OSError, EOFError):
            for _ in range(SENDS_MAX):
                if wire.call(master.address, SEND_MESSAGE, FIELDS, bytes(3_000_000)).code == 0:
                    acknowledged.set()
                elif acknowledged.is_set():
                    return

    with concurrent.futures.ThreadPoolExecutor() as pool:
        for _ in range(SENDERS):
            pool.submit(send_until_rejected)
        assert acknowledged.wait(60)
        yield


@pytest.mark.long
@pytest.mark.seconds(900)
def test_the_new_master_serves_and_loses_nothing(peer, tmp_path):
    if reason := netns.lacking():
        pytest.skip(reason)
    settings = replica_cluster.RECOMMENDED
    with replica_cluster.ReplicaCluster(tmp_path, *settings, version=replica_cluster.NEWEST) as cluster:
        cluster.start_producers()
        for _ in range(2):
            master = cluster.master()
            with cluster.event("kill"):
                with large_messages_in_flight(master):
                    master.kill()
                cluster.wait_for_sends()
                master.start()
            with cluster.event("switch"), large_messages_in_flight(cluster.master()):
                cluster.command("elect", "broker-a", "--broker-id", str(cluster.id_of(cluster.slaves()[0])), "--wait")
        events = cluster.count()
    print(*events, sep="\n")
    assert [event for event in events if event.lost or event.out_of_sync or not event.acknowledged] == []
