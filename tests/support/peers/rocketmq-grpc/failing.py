"""Push consumers of the stock Python client that print each call of their handler, until killed.

usage: failing.py ENDPOINT fail|succeed (GROUP TOPIC)...
A body is "NAME FAILURES". With "fail", the handler fails the message that many times. Each call prints
"call GROUP NAME ATTEMPT UNIX_MS"."""

import collections
import sys
import threading
import time

import rocketmq as mq


class Listener(mq.MessageListener):
    def __init__(self, group):
        self.group, self.calls = group, collections.Counter()

    def consume(self, got):
        name, failures = got.body.decode().split()
        self.calls[name] += 1
        sys.stdout.write(f"call {self.group} {name} {got.delivery_attempt} {time.time_ns() // 1_000_000}\n")
        sys.stdout.flush()
        fails = sys.argv[2] == "fail" and self.calls[name] <= int(failures)
        return mq.ConsumeResult.FAILURE if fails else mq.ConsumeResult.SUCCESS


config = mq.ClientConfiguration(sys.argv[1], mq.Credentials())
for group, topic in zip(sys.argv[3::2], sys.argv[4::2], strict=True):
    mq.PushConsumer(config, group, Listener(group), {topic: mq.FilterExpression()}).startup()
threading.Event().wait()
