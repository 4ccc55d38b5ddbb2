"""The commands that test a program against real ports, for one that cannot run in virtual time."""

import re
from collections.abc import Iterator

from playground.io import as_command
from playground.language import write_value

SUBSCRIBES = re.compile(r"(?:\.subscribe\w*|KafkaConsumer)\(([^)]*)", re.IGNORECASE)
PRODUCES = re.compile(r"\.(?:produce|send|send_and_wait)\(\s*([^,)]*)", re.IGNORECASE)
ARGUMENT = re.compile(r"""(\w+\s*[=:]\s*\[?\s*)?(?:["'`]([\w.-]+)["'`]|([A-Za-z_][\w.]*))""")
"""A text or a variable, perhaps after a keyword."""
RECORD = '{"id": "record-1"}'
UNKNOWN_TOPIC = "TOPIC"
MOST_TOPICS = 5


def how_to_serve(system: str, port: int, command: str, code: str) -> str:
    """A clause that ends with a command. `code` is the program's source, and `port` is where it expects the system.

    A consumer needs its topic before it subscribes, and records. It also never ends, which fails `serve -- COMMAND`.
    """
    serve = f"playground serve {system} --port {port} --chaos leaders"
    topics = [topic for topic in _topics(SUBSCRIBES, code) if topic not in _topics(PRODUCES, code)]
    if system not in ("broker", "kafka") or not topics:
        return f"run: {serve} -- {command}"
    steps = []
    for topic in topics[:MOST_TOPICS]:
        steps += [f"topic create {topic}", f"produce {topic} key-1 {write_value(RECORD)}"]
    return f'start "{serve}", and in a second terminal run: {as_command(("playground", "do", *steps))} && {command}'


def _topics(call: re.Pattern[str], code: str) -> list[str]:
    """The topics that such calls name. The code may be in any language, so it is only searched."""
    return [*dict.fromkeys(topic for arguments in call.findall(code) for topic in _named_in(arguments, code))]


def _named_in(arguments: str, code: str) -> Iterator[str]:
    for keyword, text, variable in ARGUMENT.findall(arguments):
        if keyword and not keyword.lower().startswith("topic"):
            return
        if text:
            yield text
        elif variable:  # Its value may be the default of an environment variable, which comes last.
            name = re.escape(variable.rpartition(".")[2])
            value = re.search(rf"""\b{name}\b[\w :]*=[^\n]*["'`]([\w.-]+)["'`][^\w\n]*$""", code, re.MULTILINE)
            yield value[1] if value else UNKNOWN_TOPIC
