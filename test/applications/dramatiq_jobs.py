"""Dramatiq with the server in REDIS_URL. With a count as its argument, this file enqueues so many messages.

The first one is taken by a worker that has been dead for long, so only the clean-up brings it back.
"""

import os
import sys

import dramatiq
from dramatiq.brokers.redis import RedisBroker

broker = RedisBroker(url=os.environ["REDIS_URL"])
dramatiq.set_broker(broker)


@dramatiq.actor
def double(number):
    broker.client.hset("results", number, 2 * number)


if __name__ == "__main__":
    lost = double.message(0)
    broker.client.hset("dramatiq:default.msgs", "lost", lost.copy(options={"redis_message_id": "lost"}).encode())
    broker.client.sadd("dramatiq:__acks__.dead.default", "lost")
    broker.client.zadd("dramatiq:__heartbeats__", {"dead": 1})
    for number in range(1, int(sys.argv[1])):
        # The clean-up usually runs in one of a thousand calls.
        broker.maintenance_chance = 1_000_000 if number % 50 == 0 else 1000
        double.send(number)
