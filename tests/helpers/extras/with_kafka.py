"""Sends a compressed record to a served broker, and reads it back."""

import os

from kafka import KafkaConsumer, KafkaProducer

servers = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
order = b"tea " * 100
producer = KafkaProducer(bootstrap_servers=servers, compression_type="gzip")
producer.send("orders", order).get(timeout=60)
producer.close()

consumer = KafkaConsumer("orders", bootstrap_servers=servers, auto_offset_reset="earliest", consumer_timeout_ms=60_000)
assert next(consumer).value == order
consumer.close()
