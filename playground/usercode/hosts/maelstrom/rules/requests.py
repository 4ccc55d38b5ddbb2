"""The requests of a workload of the user's own: how clients draw them, and how a history has and checks them."""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from algorithms.maelstrom.protocol import ADDRESSING
from playground.checks import HistoryResult, Operation, Terms, check_operations
from playground.usercode.hosts.maelstrom.rules.declared import declared_in
from playground.usercode.hosts.maelstrom.rules.rulebook import rulebook
from playground.usercode.hosts.maelstrom.settings import MaelstromSettings


def drawn(
    settings: MaelstromSettings, below: Callable[[int], int], unique: Callable[[], int], kind: str = ""
) -> tuple[Any, ...]:
    """The type of a request and the values of its fields. Unless `kind` is given, all types are equally likely.

    `below(n)` is a random number under n, and `unique()` one that no other request has.
    """
    requests = declared_in(settings).requests
    kind = kind or list(requests)[below(len(requests))]
    values = (
        unique() if choices == "int" else f"v{unique()}" if choices == "str" else choices[below(len(choices))]
        for choices in requests[kind].values()
    )
    return kind, *values


def content_of(body: Mapping[str, Any], but: tuple[str, ...] = ()) -> Any:
    """What a model gets of a request or a reply: None without a field, the value of a single one, or else a dict."""
    fields = {name: value for name, value in body.items() if name not in (*ADDRESSING, *but)}
    return fields if len(fields) > 1 else next(iter(fields.values()), None)


def checked(
    settings: MaelstromSettings, operations: Sequence[Operation], expired: Callable[[], bool]
) -> HistoryResult | None:
    """None if the model's code is not at hand. Raises BadInput if it fails."""
    book = rulebook(settings)
    if book is None or book.model is None:
        return None
    return check_operations(list(operations), book.model, Terms(expired=expired))
