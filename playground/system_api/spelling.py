"""How the operators of a real system write its settings. `playground.config.real_names` reads them by this."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping
from typing import TYPE_CHECKING, Any, NamedTuple

if TYPE_CHECKING:
    from playground.model import ServiceSpec

CLIENT = "client."
"""How the path of a client's setting begins, within its service."""


class Notation(NamedTuple):
    """How the values of one setting are written. A value that is a dict stands for several settings, by path."""

    words: Mapping[str, Any] = {}
    """Our value for each text with a meaning of its own, such as `-1`. Case does not count."""
    unit: int = 0
    """What a time without a unit counts (us), if the setting's name does not end with that."""
    least: int = 0
    """A shorter time counts as this one (us). Our 0 often means "never", where the real system's means "at once"."""
    read: Callable[[str], Any] | None = None
    """Gives our value for any other text. Raises BadInput with the rest of a sentence: `must be ...`."""
    only_words: bool = False
    has_own_syntax: bool = False
    """Whether `read` accepts no bare numbers, so that it can also read values that are given under our own name."""


class Changes(NamedTuple):
    """What a user changes in one service."""

    service: ServiceSpec
    """As it was before."""
    values: Mapping[str, Any]
    """The new values, by path. Times are microseconds."""
    real: Mapping[str, str]
    """By path: the real name under which it was given, if any."""
    cluster: Mapping[str, Any]
    """The cluster's own settings afterwards, such as `zones`. They are not validated yet."""

    def before(self, path: str) -> Any:
        record = self.service.client if path.startswith(CLIENT) else self.service.settings
        return getattr(record, path.removeprefix(CLIENT))

    def after(self, path: str) -> Any:
        return self.values.get(path, self.before(path))


class Spelling(NamedTuple):
    """What is needed beside `Default.real_name`. In names, case does not count, and `.`, `-` and `_` are alike."""

    prefixes: tuple[str, ...] = ()
    """What may stand before a name, as in the variable `KAFKA_NUM_PARTITIONS`."""
    synonyms: Mapping[str, str] = {}
    """Our path for each further name: those of older versions, and of other clients."""
    notations: Mapping[str, Notation] = {}
    """By real name, or by our path for all its names."""
    fallbacks: tuple[str, ...] = ()
    """Names that count only while their setting is not given under another, the weakest first."""
    unmodelled: str = ""
    """The real system's other settings, with spaces between them. `*` stands for any text."""
    instead: Mapping[str, str] = {}
    """More such names, with a clause on what the playground has in their place."""
    relative: tuple[str, ...] = ()
    """The paths whose values, such as QUORUM, are read again when other settings change."""
    completed: Callable[[Changes], Mapping[str, Any]] | None = None
    """Gives the values that depend on other settings, by path. Raises BadInput."""
    conflicts: Callable[[Any, Collection[str]], Iterable[str]] | None = None
    """From a client's settings and the paths that a user has stated: a remark if the real client would refuse them."""
