"""An Apache broker's responses to the requests that only read, computed from the truth."""

import functools
import json
import math

from support import codes
from support.stand_in import VERSION, Response

from . import members
from .bodies import MESSAGE_BYTES, compact, message_record, queue_key, recorded, subscribed_topics, subscription, table
from .truth import LONG_AGO_S

CLIENT_TIMEOUT_S = 10
PULL_MESSAGES_MAX, PULL_SCAN_MAX = 32, 800
PULL_MAY_WAIT = 2
HANDLERS = {}
_DATA_VERSION = {"counter": 1, "stateVersion": 0, "timestamp": 1}
_USUAL_TOPIC = json.loads(recorded(codes.GET_TOPIC_CONFIG))
_RECORDED_GROUPS = json.loads(recorded(codes.GET_ALL_SUBSCRIPTIONGROUP_CONFIG))["subscriptionGroupTable"]
_USUAL_GROUP = _RECORDED_GROUPS["TOOLS_CONSUMER"]
BUILT_IN_GROUPS = tuple(name for name in _RECORDED_GROUPS if name.isupper())


def handles(code, needs_topic=False):
    def register(method):
        HANDLERS[code] = method, needs_topic
        return method

    return register


def queue_count(group, topic):
    return 1 if topic == group.retry_topic else group.queues_per_broker


@functools.cache
def _connection_list(group, listed):
    is_grpc = group.client == "grpc"
    client = {"language": "CPP" if is_grpc else "JAVA", "version": VERSION}
    connections = [
        client | {"clientId": member, "clientAddr": f"{'198.19.0.1' if is_grpc else member.partition('@')[0]}:{port}"}
        for port, member in enumerate(listed, 40000)
    ]
    body = {"connectionSet": connections, "consumeFromWhere": "CONSUME_FROM_LAST_OFFSET", "messageModel": "CLUSTERING"}
    body["consumeType"] = "CONSUME_POP" if is_grpc else "CONSUME_PASSIVELY"
    body["subscriptionTable"] = {topic: subscription(group, topic) for topic in subscribed_topics(group)}
    return compact(body)


@functools.lru_cache(256)  # A reader requests the same page of many queues.
def _index_entries(queue, begin, end):
    return ",".join(
        f'{{"eval":false,"physicOffset":{offset * MESSAGE_BYTES},"physicSize":{MESSAGE_BYTES},"tagsCode":{ord(tag)}}}'
        for tag, offsets in queue.tags(begin, end)
        for offset in offsets
    )


class Broker:
    """Each handler gets the request's fields and the time of the run. Retry topics are empty."""

    def __init__(self, name, fleet, started_unix_s):
        self.name, self._fleet = name, fleet
        self._clock_base_s = started_unix_s + fleet.clock_error_s
        self._groups = {group.name: group for group in fleet.groups.values() if name in group.brokers}
        self._topics = {topic: group for group in self._groups.values() for topic in (*group.topics, group.retry_topic)}

    def respond(self, request, at):
        if request.code not in HANDLERS:
            return Response(code=codes.REQUEST_CODE_NOT_SUPPORTED, remark=f" request type {request.code} not supported")
        handler, needs_topic = HANDLERS[request.code]
        if needs_topic and (topic := request.fields["topic"]) not in self._topics:
            return Response(code=codes.TOPIC_NOT_EXIST, remark=f"topic[{topic}] not exist")
        return handler(self, request.fields, at)

    def _ms(self, at):
        return int((self._clock_base_s + at) * 1000)

    def _stored_ms(self, topic, offset):
        return self._ms(self._topics[topic].queue.message(offset)[1]) if offset >= 0 else 0

    def _offsets(self, topic, at):
        """The committed offset, the pull offset and the end of each queue."""
        group = self._topics.get(topic)
        if not group or topic == group.retry_topic:
            return 0, 0, 0
        return group.committed_offset(at), group.pull_offset(at), group.queue.end_offset(at)

    def _queue_keys(self, topic):
        return [queue_key(topic, self.name, number) for number in range(queue_count(self._topics[topic], topic))]

    def _committed_topics(self, group_name):
        return subscribed_topics(self._groups[group_name]) if group_name in self._groups else ()

    # Offsets

    @handles(codes.GET_TOPIC_STATS_INFO, needs_topic=True)
    def _topic_stats(self, fields, at):
        topic = fields["topic"]
        *_, end = self._offsets(topic, at)
        stats = f'{{"lastUpdateTimestamp":{self._stored_ms(topic, end - 1)},"maxOffset":{end},"minOffset":0}}'
        return Response(f'{{"offsetTable":{table(f"{key}:{stats}" for key in self._queue_keys(topic))}}}')

    @handles(codes.GET_CONSUME_STATS)
    def _consume_stats(self, fields, at):
        own_topics, entries, rate = self._committed_topics(fields["consumerGroup"]), [], 0.0
        for topic in [fields["topic"]] if fields.get("topic") else own_topics:
            if not (group := self._topics.get(topic)):
                continue
            committed, pulled, end = self._offsets(topic, at)
            if topic not in own_topics:
                committed = pulled = 0
            elif topic != group.retry_topic:
                rate += group.delivery_rate(at) * group.queues_per_broker
            stats = f'"brokerOffset":{end},"consumerOffset":{committed},"pullOffset":{pulled}'
            stats += f',"lastTimestamp":{self._stored_ms(topic, committed - 1)}'
            entries += [f"{key}:{{{stats}}}" for key in self._queue_keys(topic)]
        return Response(f'{{"consumeTps":{rate},"offsetTable":{table(entries)}}}')

    @handles(codes.QUERY_CONSUME_TIME_SPAN, needs_topic=True)
    def _time_span(self, fields, at):
        topic = fields["topic"]
        committed, _, end = self._offsets(topic, at)
        delay_ms = self._ms(at) - self._stored_ms(topic, committed) if committed < end else 0
        times = f'"consumeTimeStamp":{self._stored_ms(topic, committed - 1)},"delayTime":{delay_ms}'
        times += f',"maxTimeStamp":{self._stored_ms(topic, end - 1)},"minTimeStamp":{self._ms(LONG_AGO_S)}'
        spans = ",".join(f'{{{times},"messageQueue":{key}}}' for key in self._queue_keys(topic))
        return Response(f'{{"consumeTimeSpanSet":[{spans}]}}')

    @handles(codes.QUERY_CONSUMER_OFFSET)
    def _consumer_offset(self, fields, at):
        if fields["topic"] not in self._committed_topics(fields["consumerGroup"]):
            return Response(code=codes.QUERY_NOT_FOUND, remark="Not found, do not set to zero")
        return Response(fields={"offset": self._offsets(fields["topic"], at)[0]})

    @handles(codes.GET_MIN_OFFSET)
    def _min_offset(self, fields, at):
        return Response(fields={"offset": 0})

    @handles(codes.GET_MAX_OFFSET)
    def _max_offset(self, fields, at):
        return Response(fields={"offset": self._offsets(fields["topic"], at)[2]})

    @handles(codes.GET_ALL_CONSUMER_OFFSET)
    def _all_offsets(self, fields, at):
        entries = []
        for group in self._groups.values():
            for topic in subscribed_topics(group):
                committed = self._offsets(topic, at)[0]
                queues = table(f"{number}:{committed}" for number in range(queue_count(group, topic)))
                entries.append(f'"{topic}@{group.name}":{queues}')
        return Response(f'{{"offsetTable":{table(entries)}}}')

    # Messages

    @handles(codes.QUERY_CONSUME_QUEUE, needs_topic=True)
    def _queue_index(self, fields, at):
        topic, begin = fields["topic"], int(fields["index"])
        *_, end = self._offsets(topic, at)
        if not 0 <= begin < end:
            return Response(remark=f"Index {begin} of {fields['queueId']}@{topic} is not exist!")
        entries = _index_entries(self._topics[topic].queue, begin, min(end, begin + int(fields["count"])))
        return Response(f'{{"maxQueueIndex":{end},"minQueueIndex":0,"queueData":[{entries}]}}')

    def _wait_for_message(self, topic, offset, at, timeout_ms):
        """The seconds until the queue has a message at that offset, whatever its tag is, or else the timeout."""
        timeout_s = int(timeout_ms) / 1000
        waits = (wait for wait in range(math.ceil(timeout_s)) if self._offsets(topic, at + wait)[2] > offset)
        return next(waits, timeout_s)

    @handles(codes.PULL_MESSAGE, needs_topic=True)
    def _pull(self, fields, at):
        topic, offset, records = fields["topic"], int(fields["queueOffset"]), []
        timeout_ms = fields["suspendTimeoutMillis"] if int(fields["sysFlag"]) & PULL_MAY_WAIT else 0
        wait_s = self._wait_for_message(topic, offset, at, timeout_ms)
        *_, end = self._offsets(topic, at + wait_s)
        code = codes.PULL_RETRY_IMMEDIATELY if offset < end else codes.PULL_NOT_FOUND
        scan_end = min(end, offset + max(PULL_SCAN_MAX, int(fields["maxMsgNums"])))
        while offset < scan_end and len(records) < min(PULL_MESSAGES_MAX, int(fields["maxMsgNums"])):
            tag, stored_at = self._topics[topic].queue.message(offset)
            if fields["subscription"] in ("*", tag):
                records.append(message_record(topic, int(fields["queueId"]), offset, tag, self._ms(stored_at)))
            offset += 1
        header = {"nextBeginOffset": offset, "minOffset": 0, "maxOffset": end, "suggestWhichBrokerId": 0}
        return Response(b"".join(records), 0 if records else code, "FOUND" if records else "", header, wait_s)

    @handles(codes.NOTIFICATION, needs_topic=True)
    def _long_poll(self, fields, at):
        topic = fields["topic"]
        committed = self._offsets(topic, at)[0] if topic in self._committed_topics(fields["consumerGroup"]) else 0
        wait_s = self._wait_for_message(topic, committed, at, fields["pollTime"])
        has_message = self._offsets(topic, at + wait_s)[2] > committed
        return Response(fields={"hasMsg": str(has_message).lower(), "pollingFull": "false"}, after_s=wait_s)

    # Members

    @handles(codes.GET_CONSUMER_CONNECTION_LIST)
    def _connections(self, fields, at):
        name = fields["consumerGroup"]
        if name not in self._groups or not self._groups[name].members:
            return Response(code=codes.CONSUMER_NOT_ONLINE, remark=f"the consumer group[{name}] not online")
        return Response(_connection_list(self._groups[name], self._groups[name].members_at(at)))

    @handles(codes.QUERY_SUBSCRIPTION_BY_CONSUMER)
    def _subscription(self, fields, at):
        """Each POP request leaves a subscription to the POP retry topic."""
        group, topic = self._groups.get(fields["group"]), fields["topic"]
        found = ""
        if group and group.members:
            is_popped = group.uses_pop and topic.removeprefix(f"{group.retry_topic}_") in group.topics
            if is_popped or topic in subscribed_topics(group):
                found = f',"subscriptionData":{compact(subscription(group, topic))}'
        return Response(f'{{"group":"{fields["group"]}","topic":"{topic}"{found}}}')

    @handles(codes.GET_CONSUMER_RUNNING_INFO)
    def _forward_to_member(self, fields, at):
        name, member = fields["consumerGroup"], fields["clientId"]
        if name not in self._groups or member not in self._groups[name].members_at(at):
            return Response(code=codes.SYSTEM_ERROR, remark=f"The Consumer <{name}> <{member}> not online")
        if self._fleet.fault_of(member, at) == "frozen-pods":
            remark = f"consumer <{name}> <{member}> Timeout: RemotingTimeoutException"
            return Response(code=codes.CONSUME_MSG_TIMEOUT, remark=remark, after_s=CLIENT_TIMEOUT_S)
        covers_group = "gantryHeldGroup" in fields and not self._fleet.has_old_proxies
        return Response(members.report(self._groups[name], member, at, self._ms(at), covers_group))

    # Settings

    def _topic_settings(self, topic):
        queues = queue_count(self._topics[topic], topic)
        return _USUAL_TOPIC | {"topicName": topic, "readQueueNums": queues, "writeQueueNums": queues}

    @handles(codes.GET_TOPIC_CONFIG, needs_topic=True)
    def _topic(self, fields, at):
        return Response(compact(self._topic_settings(fields["topic"])))

    @handles(codes.GET_ALL_TOPIC_CONFIG)
    def _all_topics(self, fields, at):
        topics = {topic: self._topic_settings(topic) for topic in self._topics}
        return Response(compact({"dataVersion": _DATA_VERSION, "topicConfigTable": topics}))

    @functools.cached_property
    def group_list(self):
        groups = {name: _USUAL_GROUP | {"groupName": name} for name in (*self._groups, *BUILT_IN_GROUPS)}
        return compact({"dataVersion": _DATA_VERSION, "forbiddenTable": {}, "subscriptionGroupTable": groups})

    @handles(codes.GET_ALL_SUBSCRIPTIONGROUP_CONFIG)
    def _all_groups(self, fields, at):
        return Response(self.group_list)

    @handles(codes.GET_ALL_MESSAGE_REQUEST_MODE)
    def _request_modes(self, fields, at):
        modes = {
            topic: {group.name: {"consumerGroup": group.name, "mode": "POP", "popShareQueueNum": 0, "topic": topic}}
            for group in self._groups.values()
            for topic in group.topics
            if group.client == "pop"
        }
        return Response(compact({"messageRequestModeMap": modes}))

    @handles(codes.GET_BROKER_RUNTIME_INFO)
    def _runtime(self, fields, at):
        return Response(recorded(codes.GET_BROKER_RUNTIME_INFO))

    @handles(codes.GET_ALL_PRODUCER_INFO)
    def _producers(self, fields, at):
        return Response('{"data":{}}')
