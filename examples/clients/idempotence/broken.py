"""Sends ten payments. When a reply is lost, the producer sends its batch again, and the broker stores it twice."""

import os
import time

from kafka import KafkaProducer

producer = KafkaProducer(
    bootstrap_servers=os.environ["KAFKA_BOOTSTRAP_SERVERS"].split(","),
    client_id="payments",
    acks="all",
    retries=100,
    request_timeout_ms=5_000,
    enable_idempotence=False,
)
for number in range(1, 11):
    producer.send("payments", f"payment {number}".encode(), key=b"account").get(timeout=120)
    time.sleep(0.1)
producer.close()
print("Ten payments were acknowledged.")
