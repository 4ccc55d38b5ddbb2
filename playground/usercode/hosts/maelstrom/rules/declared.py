"""What a class or a lab has declared, as data. The setting `declared` holds it, so clients and replays need no code."""

from collections.abc import Mapping
from functools import lru_cache
from typing import Annotated, Literal

import msgspec
from msgspec import Meta, Struct

from algorithms.maelstrom.invariants import When
from algorithms.maelstrom.protocol import MALFORMED, OWN, WORKLOADS, Rpc
from playground.io import BadInput
from playground.usercode.hosts.maelstrom.settings import MaelstromSettings

ASSERTIONS = "assertions"
"""The check of a class that has `assert` statements."""
MOST_FIELDS = 3
"""Of a request: as many as the command `rpc` takes."""

Name = Annotated[str, Meta(pattern=r"\A[\w-]+\Z")]
Choices = Literal["int", "str"] | Annotated[list[str | int | float], Meta(min_length=1)]
"""The values of a field: a new one of that type each time, or one of a list."""
Fields = Annotated[dict[Name, Choices], Meta(max_length=MOST_FIELDS)]


class Statement(Struct, frozen=True):
    """A rule without its code. `check` is its name in reports, and `meaning` its docstring."""

    check: Name
    when: When
    meaning: str = ""

    @property
    def title(self) -> str:
        return f'the rule "{self.check.removesuffix("-rule").replace("-", " ")}"'


class Violation(Struct, frozen=True):
    """A rule is broken after the referee's `step`-th look. `sentence` follows the name of the `node`, if it has one."""

    check: str
    node: str
    sentence: str
    step: int
    exception: str = ""
    """The name of the exception, if the rule itself has raised one."""
    attribute: str = ""
    """The name of the attribute, if the rule has raised because a server lacks it."""


class Declared(Struct, frozen=True, omit_defaults=True):
    """The last two fields are set in recordings, whose rules cannot be run again."""

    rules: tuple[Statement, ...] = ()
    requests: dict[Name, Fields] = {}
    has_model: bool = False
    has_assertions: bool = False
    handles_members: bool = False
    violations: tuple[Violation, ...] = ()
    held: dict[str, int] = {}

    @property
    def checks(self) -> tuple[str, ...]:
        """The checks that a run has in addition to the usual ones."""
        rule_checks = tuple(rule.check for rule in self.rules)
        return (ASSERTIONS, *rule_checks) if self.has_assertions else rule_checks

    @property
    def text(self) -> str:
        """For the setting."""
        return "" if self == Declared() else msgspec.json.encode(self).decode()


def declared_in(settings: MaelstromSettings) -> Declared:
    """Raises BadInput if the setting is damaged."""
    return _decoded(settings.declared)


@lru_cache(maxsize=16)
def _decoded(text: str) -> Declared:
    try:
        return msgspec.json.decode(text or "{}", type=Declared)
    except MALFORMED:
        raise BadInput('the setting "declared" is damaged; omit it, because --node sets it') from None


def requests_of(settings: MaelstromSettings) -> Mapping[str, Rpc]:
    """The requests of the workload, by type. There may be none."""
    if settings.workload != OWN:
        return WORKLOADS[settings.workload]
    return {kind: Rpc(tuple(fields)) for kind, fields in declared_in(settings).requests.items()}
