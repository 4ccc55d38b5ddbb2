"""Orders through Kafka, with a client that has threads. The argument is the role: produce or consume."""

import os
import sys
import time
import uuid
from contextlib import closing

from kafka import KafkaConsumer, KafkaProducer
from kafka.errors import KafkaError

SERVERS = os.environ["KAFKA_BOOTSTRAP_SERVERS"].split(",")


def produce():
    with closing(KafkaProducer(bootstrap_servers=SERVERS, acks="all", request_timeout_ms=5_000)) as producer:
        while True:
            producer.send("orders", uuid.uuid4().bytes).get(20)
            print("done")
            time.sleep(0.2)


def consume():
    group = {"group_id": "billing", "session_timeout_ms": 3_000, "heartbeat_interval_ms": 1_000}
    options = {"auto_offset_reset": "earliest", "request_timeout_ms": 5_000, "metadata_max_age_ms": 5_000}
    with closing(KafkaConsumer("orders", bootstrap_servers=SERVERS, **group, **options)) as consumer:
        for _ in consumer:
            print("done")


while True:
    try:
        globals()[sys.argv[1]]()
    except KafkaError as error:
        print(repr(error))
        time.sleep(0.5)
