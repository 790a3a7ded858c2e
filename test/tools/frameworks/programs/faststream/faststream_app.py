"""A FastStream pull subscriber that writes each order to PostgreSQL."""

import os

import asyncpg
from faststream import AckPolicy, FastStream
from faststream.nats import JStream, NatsBroker, PullSub

SAFE = os.environ["SETTINGS"] == "safe"

broker = NatsBroker(os.environ["NATS_URL"].split(","))
app = FastStream(broker)
stream = JStream("ORDERS", **({"num_replicas": 3} if SAFE else {}))
settings = {"ack_policy": AckPolicy.NACK_ON_ERROR} if SAFE else {}


@app.on_startup
async def connect():
    global database
    database = await asyncpg.create_pool(os.environ["DATABASE_URL"], min_size=1)


@broker.subscriber("orders", stream=stream, durable="books", pull_sub=PullSub(), **settings)
async def book(order: str):
    await database.execute("insert into orders values ($1) on conflict do nothing", order)
