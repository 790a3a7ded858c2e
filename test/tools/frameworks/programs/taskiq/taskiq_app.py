"""A taskiq worker whose task appends an order to a file."""

import os

from nats.js.api import StreamConfig
from taskiq_nats import PullBasedJetStreamBroker

SAFE = os.environ["SETTINGS"] == "safe"

settings = {"pull_consume_timeout": 1, "stream_config": StreamConfig(num_replicas=3)} if SAFE else {}
broker = PullBasedJetStreamBroker(servers=os.environ["NATS_URL"].split(","), **settings)


@broker.task(task_name="book")
async def book(order: str):
    with open(os.environ["BOOKS"], "a") as books:
        books.write(f"{order}\n")
