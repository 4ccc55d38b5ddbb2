"""Bills ten orders from Kafka into Redis. It commits before each invoice, so a crash loses an order."""

import asyncio
import os
import sys

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
from aiokafka.errors import KafkaError
from redis.asyncio import Redis
from redis.exceptions import RedisError

KAFKA = {"bootstrap_servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "request_timeout_ms": 5_000}
GROUP = {"group_id": "billing", "auto_offset_reset": "earliest", "enable_auto_commit": False}
ORDERS = [f"order-{number}".encode() for number in range(1, 11)]
END = b"end"


async def place_orders():
    async with AIOKafkaProducer(client_id="shop", enable_idempotence=True, **KAFKA) as producer:
        for order in (*ORDERS, END):
            await producer.send_and_wait("orders", order, partition=0)


async def bill_orders(invoices):
    async with AIOKafkaConsumer("orders", client_id="billing", **GROUP, **KAFKA) as consumer:
        async for order in consumer:
            if order.value == END:
                return
            await consumer.commit()
            await invoices.set(order.value, "billed")


async def find_unbilled(invoices):
    return [order.decode() for order in ORDERS if not await invoices.exists(order)]


async def supervised(task, *arguments):
    """Start a task again when it crashes, as systemd or Kubernetes would."""
    while True:
        try:
            return await task(*arguments)
        except (KafkaError, RedisError) as error:
            print(f"{task.__name__} crashed: {error}")
            await asyncio.sleep(0.2)


async def main():
    async with Redis.from_url(os.environ["REDIS_URL"], client_name="billing", socket_timeout=5) as invoices:
        await supervised(place_orders)
        await supervised(bill_orders, invoices)
        return await supervised(find_unbilled, invoices)


if unbilled := asyncio.run(main()):
    sys.exit(f"No invoice for {', '.join(unbilled)}.")
print("Every order has an invoice.")
