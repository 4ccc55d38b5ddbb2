"""The same few programs, written for each of Kafka's client libraries. All of them use the topic `t`.

Each program imports its library itself, so that collecting the tests imports none.
"""

from __future__ import annotations

import asyncio
import shutil
import subprocess
from collections.abc import Callable, Iterable
from contextlib import closing
from threading import Event, Thread

import pytest

PATIENCE = 120
"""Seconds."""
Values = Iterable[bytes]
Transactions = Iterable[tuple[Values, bool]]
Deliver = Callable[[bytes], None]
CONSUMER = {
    "group_id": "g",
    "auto_offset_reset": "earliest",
    "isolation_level": "read_committed",
    "heartbeat_interval_ms": 200,
    "session_timeout_ms": 30_000,
    "auto_commit_interval_ms": 200,
}
DOTTED = {name.replace("_", "."): value for name, value in CONSUMER.items()}


class KafkaPython:
    """`produce` returns when every value is acknowledged; each is its own key. `transact` commits or aborts each list
    of values. `consume` reads as a member of `g` until `stop` is set, and then leaves."""

    def produce(self, hosts: str, values: Values, idempotent: bool) -> None:
        import kafka

        settings = {"enable_idempotence": idempotent, "acks": "all", "compression_type": "gzip"}
        with closing(kafka.KafkaProducer(bootstrap_servers=hosts, **settings)) as producer:
            for sent in [producer.send("t", each, each) for each in values]:
                sent.get(PATIENCE)

    def transact(self, hosts: str, transactions: Transactions) -> None:
        import kafka

        with closing(kafka.KafkaProducer(bootstrap_servers=hosts, transactional_id="x")) as producer:
            producer.init_transactions()
            for values, commits in transactions:
                producer.begin_transaction()
                for sent in [producer.send("t", each, each) for each in values]:
                    sent.get(PATIENCE)
                (producer.commit_transaction if commits else producer.abort_transaction)()

    def consume(self, hosts: str, deliver: Deliver, stop: Event) -> None:
        import kafka

        with closing(kafka.KafkaConsumer("t", bootstrap_servers=hosts, **CONSUMER)) as consumer:
            while not stop.is_set():
                for records in consumer.poll(500).values():
                    for each in records:
                        deliver(each.value)


class Aiokafka:
    def produce(self, hosts: str, values: Values, idempotent: bool) -> None:
        import aiokafka

        async def program() -> None:
            settings = {"enable_idempotence": idempotent, "acks": "all", "compression_type": "gzip"}
            async with aiokafka.AIOKafkaProducer(bootstrap_servers=hosts, **settings) as producer:
                sent, source = [], iter(values)
                while each := await asyncio.to_thread(next, source, None):
                    sent.append(await producer.send("t", each, each))
                await asyncio.gather(*sent)

        asyncio.run(asyncio.wait_for(program(), PATIENCE))

    def transact(self, hosts: str, transactions: Transactions) -> None:
        import aiokafka

        async def program() -> None:
            async with aiokafka.AIOKafkaProducer(bootstrap_servers=hosts, transactional_id="x") as producer:
                for values, commits in transactions:
                    await producer.begin_transaction()
                    await asyncio.gather(*[await producer.send("t", each, each) for each in values])
                    await (producer.commit_transaction if commits else producer.abort_transaction)()

        asyncio.run(asyncio.wait_for(program(), PATIENCE))

    def consume(self, hosts: str, deliver: Deliver, stop: Event) -> None:
        import aiokafka

        async def program() -> None:
            async with aiokafka.AIOKafkaConsumer("t", bootstrap_servers=hosts, **CONSUMER) as consumer:
                while not stop.is_set():
                    for records in (await consumer.getmany(timeout_ms=100)).values():
                        for each in records:
                            deliver(each.value)

        asyncio.run(program())


class Confluent:
    def produce(self, hosts: str, values: Values, idempotent: bool) -> None:
        import confluent_kafka

        settings = {"bootstrap.servers": hosts, "enable.idempotence": idempotent, "compression.type": "zstd"}
        self._send(confluent_kafka.Producer(settings), values)

    def _send(self, producer, values: Values) -> None:
        errors = []
        for each in values:
            producer.produce("t", each, each, on_delivery=lambda error, _: errors.append(error))
        assert (producer.flush(PATIENCE), set(errors)) == (0, {None})

    def transact(self, hosts: str, transactions: Transactions) -> None:
        import confluent_kafka

        producer = confluent_kafka.Producer({"bootstrap.servers": hosts, "transactional.id": "x"})
        producer.init_transactions(PATIENCE)
        for values, commits in transactions:
            producer.begin_transaction()
            self._send(producer, values)
            (producer.commit_transaction if commits else producer.abort_transaction)(PATIENCE)

    def consume(self, hosts: str, deliver: Deliver, stop: Event) -> None:
        import confluent_kafka

        with closing(confluent_kafka.Consumer({"bootstrap.servers": hosts, **DOTTED})) as consumer:
            consumer.subscribe(["t"])
            while not stop.is_set():
                if (message := consumer.poll(0.1)) is not None and not message.error():
                    deliver(message.value())


class Kcat:
    def produce(self, hosts: str, values: Values, idempotent: bool) -> None:
        self._send(hosts, values, f"enable.idempotence={str(idempotent).lower()}")

    def _send(self, hosts: str, values: Values, setting: str) -> None:
        command = ["kcat", "-b", hosts, f"-m{PATIENCE}", "-P", "-E", "-t", "t", "-K:", "-X", setting]
        process = subprocess.Popen(command, stdin=subprocess.PIPE, bufsize=0)
        try:
            for each in values:
                process.stdin.write(each + b":" + each + b"\n")
            process.communicate(timeout=PATIENCE)
        finally:
            process.kill()
        assert process.returncode == 0

    def transact(self, hosts: str, transactions: Transactions) -> None:
        """kcat commits at the end of its input, and cannot be asked to abort: another library does that for it."""
        for values, commits in transactions:
            if commits:
                self._send(hosts, values, "transactional.id=x")
            else:
                Aiokafka().transact(hosts, [(values, False)])

    def consume(self, hosts: str, deliver: Deliver, stop: Event) -> None:
        command = [
            "kcat",
            "-b",
            hosts,
            f"-m{PATIENCE}",
            "-uqE",
            *(f"-X{name}={each}" for name, each in DOTTED.items()),
            "-G",
            "g",
            "t",
        ]
        with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
            Thread(target=lambda: stop.wait() and process.terminate(), daemon=True).start()
            for line in process.stdout:
                deliver(line.rstrip())


IN_PYTHON = {"kafka-python": KafkaPython(), "aiokafka": Aiokafka(), "confluent-kafka": Confluent()}
NEEDS_KCAT = pytest.mark.skipif(not shutil.which("kcat"), reason="kcat is not installed")
LIBRARIES = [
    *(pytest.param(each, id=name) for name, each in IN_PYTHON.items()),
    pytest.param(Kcat(), id="kcat", marks=NEEDS_KCAT),
]
INSTALLED = [*IN_PYTHON.values(), *([Kcat()] if shutil.which("kcat") else [])]
