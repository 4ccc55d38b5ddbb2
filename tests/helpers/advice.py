"""Runs `playground test`, and takes the commands and flags that it advises from its output."""

import re
import shlex
from pathlib import Path
from textwrap import dedent, indent
from typing import NamedTuple

from playground.cli.main import _main

CONSUMER = """\
import asyncio, json, logging, sys, traceback, warnings
from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
{top}

async def handle(order, producer):
{body}

async def main():
    consumer = AIOKafkaConsumer({topics}, group_id="g", auto_offset_reset="earliest", enable_auto_commit=False)
    async with consumer, AIOKafkaProducer(enable_idempotence=True) as producer:
        async for record in consumer:
            await handle(json.loads(record.value), producer)
            await consumer.commit()

asyncio.run(main())
"""


def written(source, name="app.py"):
    Path(name).write_text(dedent(source), encoding="utf-8")
    return name


def consumer(body, top="", topics='"orders"'):
    """Writes a correct consumer whose handler of an `order` has this body."""
    return written(CONSUMER.format(body=indent(dedent(body), "    "), top=dedent(top), topics=topics))


class Told(NamedTuple):
    """What a command has ended with, and printed."""

    code: int
    text: str

    def after(self, words):
        """The rest of the line that has these words, as a shell splits it."""
        found = re.search(rf"{re.escape(words)}(.*)", self.text)
        assert found, f"{words!r} is not in:\n{self.text}"
        return shlex.split(found[1])


class Shell:
    def __init__(self, capsys):
        self._capsys = capsys

    def run(self, words):
        assert words[0] == "playground"
        code = _main([str(word) for word in words[1:]])
        captured = self._capsys.readouterr()
        return Told(code, captured.out + captured.err)

    def test(self, *arguments):
        return self.run(["playground", "test", *arguments, "--jobs", "1"])
