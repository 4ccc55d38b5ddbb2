"""Inline Redis commands and their replies, in virtual time. hiredis reads the replies."""

from __future__ import annotations

import hiredis

from helpers.dialing import Dial
from playground.runner.run import Run


def sent(run: Run, lines: str, server: str = "n1") -> Dial:
    dial = Dial(run.session, run.session.spec.services[0].name, server)
    dial.send(f"{lines}\n".replace("; ", "\r\n").encode())
    return dial


def replies(dial: Dial) -> list:
    """An error is its first word, as a text."""
    reader = hiredis.Reader(replyError=lambda text: text.split()[0], notEnoughData=...)
    reader.feed(dial.read_all())
    return list(iter(reader.gets, ...))


def ask(run: Run, lines: str, server: str = "n1") -> list:
    return replies(sent(run, lines, server))
