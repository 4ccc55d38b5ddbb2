"""Commits one Kafka transaction after another. The program is right, but aiokafka 0.12 is not.

When the coordinator of its transactions dies, that version waits for it to come back, although another broker has taken
over (https://github.com/aio-libs/aiokafka/issues/1134). Version 0.15 passes.

    playground test transactions.py --progress committed
"""

import asyncio
import uuid

from aiokafka import AIOKafkaProducer
from aiokafka.errors import KafkaError


async def transact():
    async with AIOKafkaProducer(
        bootstrap_servers="localhost:9092,localhost:9093,localhost:9094",
        transactional_id="ledger",
        transaction_timeout_ms=4000,
        request_timeout_ms=2000,
    ) as producer:
        while True:
            async with producer.transaction():
                await producer.send_and_wait("entries", uuid.uuid4().hex.encode())
            print("committed")
            await asyncio.sleep(0.5)


async def main():
    while True:
        try:
            await transact()
        except KafkaError as error:
            print("starting again after", type(error).__name__)
            await asyncio.sleep(0.5)


asyncio.run(main())
