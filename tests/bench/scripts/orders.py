"""Orders through Kafka with aiokafka. Arguments: `produce` and a number of orders, or `consume`."""

import asyncio
import os
import sys

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
from aiokafka.errors import KafkaError

KAFKA = {"bootstrap_servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "request_timeout_ms": 5_000}


async def produce(count):
    async with AIOKafkaProducer(**KAFKA, enable_idempotence=True) as producer:
        for number in range(int(count)):
            await producer.send_and_wait("orders", b"%d" % number, key=b"%d" % number)
            await asyncio.sleep(0.1)


async def consume():
    group = {"group_id": "billing", "session_timeout_ms": 3_000, "heartbeat_interval_ms": 1_000}
    options = {"auto_offset_reset": "earliest", "enable_auto_commit": False, "metadata_max_age_ms": 5_000}
    async with AIOKafkaConsumer("orders", **KAFKA, **group, **options) as consumer:
        while True:
            batches = await consumer.getmany(timeout_ms=1_000)
            for record in (each for batch in batches.values() for each in batch):
                await asyncio.sleep(0.02)
                print("processed", int(record.value), flush=True)
            try:
                if batches:
                    await consumer.commit()
            except KafkaError as error:
                print(repr(error))


asyncio.run(globals()[sys.argv[1]](*sys.argv[2:]))
