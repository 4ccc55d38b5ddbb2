"""Finds the settings that a name can mean: ours with or without its service, or one of a real system.

The real names are those of `Production`, from which reports and the manual also take them.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from difflib import get_close_matches
from fnmatch import fnmatchcase
from typing import NamedTuple

from playground.io.errors import LONGEST, did_you_mean
from playground.io.escaping import brief
from playground.session.plugin.registry import system_of
from playground.session.plugin.spelling import CLIENT, Notation, Spelling
from playground.session.real_values import TIME_UNITS
from playground.session.spec import ServiceSpec, Spec

IMITATIONS = ("broker", "raft", "ring")
"""The built-in systems that have real names."""
SIMILAR = 0.85
"""How alike two names are if one is a typing mistake. Different real settings share most of their letters."""


class Meaning(NamedTuple):
    """One setting of one service."""

    service: ServiceSpec
    path: str
    """Within the service: `client.acks`."""
    client: str = ""
    """The only client that it is for."""
    real_name: str = ""
    """The real system's name by which it was found; empty if by ours."""

    @property
    def key(self) -> str:
        """Our full name for it."""
        path = self.path.replace(CLIENT, f"{CLIENT}{self.client}.") if self.client else self.path
        return f"{self.service.name}.{path}"

    @property
    def notation(self) -> Notation:
        notations = spelling_of(self.service.kind).notations
        notation = notations.get(self.real_name) or notations.get(self.path) or Notation()
        last_word = plain(self.real_name).rpartition("_")[2]
        return notation._replace(unit=notation.unit or TIME_UNITS.get(last_word, 0))


class _Split(NamedTuple):
    """One way to take a key apart: `broker.client.c1.linger.ms` has each of these."""

    service: ServiceSpec
    name: str
    has_service: bool = False
    table: str = ""
    client: str = ""


def plain(name: str) -> str:
    """A name without what differs between files, flags and variables."""
    return re.sub(r"[.-]", "_", name.removeprefix("--").lower())


def spelling_of(kind: str) -> Spelling:
    part = system_of(kind).production
    return part.spelling if part else Spelling()


def real_names_of(kind: str) -> dict[str, str]:
    """Our path for each real name of a system. The names that we print come first."""
    if (part := system_of(kind).production) is None:
        return {}
    defaults = {**part.settings, **{CLIENT + name: default for name, default in part.client.items()}}
    printed = {default.real_name.partition("=")[0]: path for path, default in defaults.items() if default.real_name}
    return {name.removeprefix("--"): path for name, path in (printed | dict(part.spelling.synonyms)).items()}


def _paths_of(service: ServiceSpec) -> list[str]:
    return [*service.settings.__struct_fields__, *(CLIENT + name for name in service.client.__struct_fields__)]


def _splits(key: str, spec: Spec, in_service: bool = False) -> Iterator[_Split]:
    """Real names begin with `broker.` and `client.` too, so each of these may be a table or a part of the name."""
    for service in spec.services:
        starts = [] if in_service else [_Split(service, key)]
        if key.startswith(f"{service.name}."):
            starts.append(_Split(service, key.partition(".")[2], has_service=True))
        for start in starts:
            yield start
            if start.name.startswith(CLIENT):
                name = start.name.removeprefix(CLIENT)
                yield start._replace(name=name, table=CLIENT)
                client, _, rest = name.partition(".")
                if rest and client in spec.clients:
                    yield start._replace(name=rest, table=CLIENT, client=client)


def _without_prefixes(name: str, kind: str) -> set[str]:
    return {plain(name), *(plain(name).removeprefix(f"{plain(each)}_") for each in spelling_of(kind).prefixes)}


def our_meaning(key: str, spec: Spec) -> Meaning | None:
    """The setting whose full name this is. Dots and hyphens may stand for its underscores."""
    for split in _splits(key, spec, in_service=True):
        path = split.table + re.sub(r"[.-]", "_", split.name)
        if path in _paths_of(split.service):
            return Meaning(split.service, path, split.client)
    return None


def meanings_of(key: str, spec: Spec, in_service: bool = False) -> list[Meaning]:
    """Every setting that the key can mean. `in_service` says that its first word certainly names a service."""
    found = [meaning for split in _splits(key, spec, in_service) for meaning in _meanings(split)]
    exact = [meaning for meaning in found if meaning.real_name == key.removeprefix("--")]
    return list({meaning.key: meaning for meaning in exact or found}.values())


def _meanings(split: _Split) -> list[Meaning]:
    kind = split.service.kind
    names = _without_prefixes(split.name, kind)
    found = [(real, path) for real, path in real_names_of(kind).items() if plain(real) in names]
    if not found and not _why_unmodelled(split.name, kind):
        found = [("", path) for path in _paths_of(split.service) if path.removeprefix(CLIENT) in names]
    return [Meaning(split.service, path, split.client, real) for real, path in found if path.startswith(split.table)]


def why_unknown(key: str, spec: Spec) -> str:
    """A sentence about a key without a meaning; empty if it looks like ours, which the reader of tables explains."""
    splits = list(_splits(key, spec))
    for split in splits:
        if reason := _why_unmodelled(split.name, split.service.kind):
            return f'"{brief(key)}" {reason}'
    for kind in (each for each in IMITATIONS if all(service.kind != each for service in spec.services)):
        if _without_prefixes(key, kind) & set(map(plain, real_names_of(kind))) or _why_unmodelled(key, kind):
            return f'"{brief(key)}" is a setting of {_product(kind)}, and this cluster has no service "{kind}"'
    name = min((split.name for split in splits), key=len, default=key)
    has_our_style = name.isidentifier()
    if has_our_style and name != key:
        return ""
    real = {plain(each): each for service in spec.services for each in real_names_of(service.kind)}
    if close := get_close_matches(plain(name[:LONGEST]), real, n=1, cutoff=SIMILAR):
        return f'there is no setting "{brief(key)}"{did_you_mean(key.removesuffix(name) + real[close[0]])}'
    tables = ("network", "disk", "workload", "client", *spec.clients, *(service.name for service in spec.services))
    if has_our_style or get_close_matches(name[:LONGEST].partition(".")[0], tables, cutoff=0.7):
        return ""
    return f'there is no setting "{brief(key)}" here; "playground run FILE --show-settings" lists all that there are'


def _why_unmodelled(name: str, kind: str) -> str:
    spelling, names = spelling_of(kind), _without_prefixes(name, kind)
    for patterns, advice in (*spelling.instead.items(), (spelling.unmodelled, "leave it out")):
        if any(fnmatchcase(each, pattern) for pattern in plain(patterns).split() for each in names):
            return f"is a setting of {_product(kind)} that the playground does not model; {advice}"
    return ""


def _product(kind: str) -> str:
    part = system_of(kind).production
    return part.product.split()[0] if part else kind
