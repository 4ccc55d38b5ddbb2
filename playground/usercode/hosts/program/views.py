"""What the machine of a program shows of itself, and the commands that it takes."""

from algorithms import kv
from algorithms.machine import Record

FUNCTIONS: dict[type[Record], str] = {kv.Get: "get", kv.Put: "put", kv.CompareAndSet: "cas", kv.Append: "append"}
"""The function of a client's script that carries out each command. It gets the command's fields."""


class Flush(Record, frozen=True):
    """The command that gives the machine a turn, because a task of a test has used its sockets."""


class ProgramView(Record, frozen=True):
    """`role` is `running`, `ended`, `failed`, or `idle` without a program."""

    role: str = "idle"
    streams: int = 0
    ports: tuple[str, ...] = ()
    program: str = ""
    failure: str = ""
    leads: str = ""
    """The last term that the program has said it leads, or else the one that it leads by its variables."""
    crash: str = ""
    """What has last ended it. That is no `failure` if a supervisor starts it again."""


class ClientView(ProgramView, frozen=True):
    """With the commands that its script has functions for, and how its requests have ended."""

    commands: tuple[str, ...] = ()
    done: int = 0
    outstanding: int = 0
    failed: int = 0
    unknown: int = 0
