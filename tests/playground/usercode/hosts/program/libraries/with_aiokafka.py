"""Orders through Kafka. The argument is the role: produce, transact or consume."""

import asyncio
import os
import sys
import uuid

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
from aiokafka.errors import KafkaError

KAFKA = {"bootstrap_servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "request_timeout_ms": 5_000}


async def produce():
    async with AIOKafkaProducer(**KAFKA, enable_idempotence=True) as producer:
        while True:
            order = uuid.uuid4().hex.encode()
            await producer.send_and_wait("orders", order, key=order)
            print("done")
            await asyncio.sleep(0.1)


async def transact():
    async with AIOKafkaProducer(**KAFKA, transactional_id="pairs") as producer:
        while True:
            async with producer.transaction():
                for partition in range(2):
                    await producer.send("orders", b"half", partition=partition)
            print("done")
            await asyncio.sleep(0.3)


async def consume():
    group = {"group_id": "billing", "session_timeout_ms": 3_000, "heartbeat_interval_ms": 1_000}
    options = {"auto_offset_reset": "earliest", "enable_auto_commit": False, "isolation_level": "read_committed"}
    async with AIOKafkaConsumer("orders", **KAFKA, **group, **options, metadata_max_age_ms=5_000) as consumer:
        while True:
            if await consumer.getmany(timeout_ms=1_000):
                await consumer.commit()
                print("done")


async def main(role):
    while True:
        try:
            await role()
        except (KafkaError, asyncio.CancelledError) as error:  # Stopping a client can let a cancellation escape.
            print(repr(error))
            await asyncio.sleep(0.5)


asyncio.run(main(globals()[sys.argv[1]]))
