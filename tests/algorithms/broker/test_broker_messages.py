"""Every message type has a handler, and each handler declares the types that it gets."""

from __future__ import annotations

from collections.abc import Iterator
from typing import get_args, get_type_hints

import pytest

from algorithms.broker.machine import HANDLERS
from algorithms.broker.messages import ApiVersionsRequest, MetadataQuorum, Overdue, Request
from algorithms.machine import Record


def kinds_of(base: type[Record]) -> Iterator[type[Record]]:
    for kind in base.__subclasses__():
        yield kind
        yield from kinds_of(kind)


def test_every_request_has_a_handler() -> None:
    of_connections = {ApiVersionsRequest, Overdue}  # The brokers that have connections take these themselves.
    assert {kind for kind in kinds_of(Request) if kind not in HANDLERS} == of_connections
    assert MetadataQuorum in HANDLERS


@pytest.mark.parametrize("kind", HANDLERS, ids=lambda kind: kind.__name__)
def test_a_handler_declares_the_messages_that_it_gets(kind: type[Record]) -> None:
    _, source, message, _ = get_type_hints(HANDLERS[kind]).values()
    assert source is str
    assert kind in (get_args(message) or (message,))
