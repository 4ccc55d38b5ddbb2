"""Finds the settings that a name can mean: ours with or without its service, or one of a real system.

The real names are those of `Production`, from which reports and the manual also take them.
"""

import re
from collections.abc import Iterator
from difflib import get_close_matches
from fnmatch import fnmatchcase
from functools import lru_cache
from typing import NamedTuple

from algorithms.machine import Record
from playground.config.real_values import TIME_UNITS
from playground.config.spec_tables import TAKEN
from playground.io import LONGEST, brief, did_you_mean
from playground.model import LoadSpec, ServiceSpec, Spec
from playground.model.catalogue import BUILT_IN, IMITATIONS, other_names
from playground.system_api import CLIENT, Notation, Spelling, system_of

OF_THE_CLUSTER = (*TAKEN, *(name for name in Spec.__struct_fields__ if name != "load"))
"""A key that begins with one of these belongs to no service. `load` is no key, and may be a service's name."""
SCOPES = ("producer", "consumer", "topic")
"""The words that frameworks put before a setting's name."""
NICKNAMES = {
    "assignor": "partition_assignment_strategy",
    "strategy": "partition_assignment_strategy",
    "vnodes": "num_tokens",
    "tokens": "num_tokens",
}
"""What people call some settings, each with its real name in plain form."""
LOCATIONS = re.compile(r"(num_)?(region|data_?cent(er|re)|dc|site|az|availability_zone)s?")
"""The plain names that people use for zones."""
SIMILAR = 0.85
"""How alike two names are if one is a typing mistake. Different real settings share most of their letters."""


class ServiceSetting(NamedTuple):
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
    def full_name(self) -> str:
        """The name by which it was found, with its service and table, so that it has no other meaning."""
        return f"{self.key.rpartition('.')[0]}.{self.real_name}" if self.real_name else self.key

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
    return name.removeprefix("--").lower().replace(".", "_").replace("-", "_")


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
    return {plain(name), *(plain(name).removeprefix(f"{plain(prefix)}_") for prefix in spelling_of(kind).prefixes)}


def our_meaning(key: str, spec: Spec) -> ServiceSetting | None:
    """The setting whose full name this is. Dots and hyphens may stand for its underscores."""
    for split in _splits(key, spec, in_service=True):
        path = split.table + re.sub(r"[.-]", "_", split.name)
        if path in _paths_of(split.service):
            return ServiceSetting(split.service, path, split.client)
    return None


def meanings_of(key: str, spec: Spec, in_service: bool = False) -> list[ServiceSetting]:
    """Every setting that the key can mean. `in_service` says that its first word certainly names a service."""
    if key.partition(".")[0] in OF_THE_CLUSTER:
        return []
    found = [meaning for split in _splits(key, spec, in_service) for meaning in _meanings(split)]
    exact = [meaning for meaning in found if meaning.real_name == key.removeprefix("--")]
    return list({meaning.key: meaning for meaning in exact or found}.values())


@lru_cache(maxsize=32)
def _known_names(kind: str, settings: type[Record], client: type[Record]) -> frozenset[str]:
    """The plain names of a system's settings, real and ours. Most keys that are tried on a system are not its own."""
    return frozenset((*map(plain, real_names_of(kind)), *settings.__struct_fields__, *client.__struct_fields__))


def _meanings(split: _Split) -> list[ServiceSetting]:
    kind = split.service.kind
    names = _without_prefixes(split.name, kind)
    if names.isdisjoint(_known_names(kind, type(split.service.settings), type(split.service.client))):
        return []
    found = [(real, path) for real, path in real_names_of(kind).items() if plain(real) in names]
    ours = [("", path) for path in _paths_of(split.service) if path.removeprefix(CLIENT) in names]
    if ours and not found and not any(_unmodelled(split.name, kind)):
        found = ours
    return [
        ServiceSetting(split.service, path, split.client, real) for real, path in found if path.startswith(split.table)
    ]


def why_no_setting(key: str, spec: Spec) -> str:
    """Why a key has no meaning. Empty if it has one, or looks like ours: the reader of tables explains those."""
    if key.partition(".")[0] in OF_THE_CLUSTER or our_meaning(key, spec) or meanings_of(key, spec):
        return ""
    if key in LoadSpec.__struct_fields__:
        return ""
    if any(key in (f"{service.name}.kind", f"{service.name}.members") for service in spec.services):
        return ""
    for kind in (imitation for imitation in IMITATIONS if all(service.kind != imitation for service in spec.services)):
        if _without_prefixes(key, kind) & set(map(plain, real_names_of(kind))):
            return f'"{brief(key)}" applies to {_product(kind)}, but this cluster has no service "{kind}"'
    if reason := why_unmodelled(key, spec):
        return reason
    if LOCATIONS.fullmatch(plain(key)):
        advice = 'use "zones" to place the nodes, and "network.between_zones" for the latency between them'
        return f'unknown setting "{brief(key)}"; {advice}'
    name = min((split.name for split in _splits(key, spec)), key=len, default=key)
    if (name.isidentifier() and name != key) or _is_for_missing_client(key, spec):
        return ""
    if meant := _similar_name(name[:LONGEST], spec):
        return f'unknown setting "{brief(key)}"{did_you_mean(key.removesuffix(name) + meant)}'
    first = name[:LONGEST].partition(".")[0]
    if (
        name == key
        and first in other_names()
        and all(service.kind != other_names()[first] for service in spec.services)
    ):
        return f'this cluster has no service "{first}"; add it to "services"'
    ours = (*OF_THE_CLUSTER, *BUILT_IN, *(service.name for service in spec.services))
    if name.isalnum() or key.removesuffix(name).endswith(CLIENT) or get_close_matches(first, ours, cutoff=0.7):
        return ""
    return f'unknown setting "{brief(key)}"; run "playground run FILE --show-settings" to list the valid settings'


def _is_for_missing_client(key: str, spec: Spec) -> bool:
    """Whether only the client is wrong, as in `broker.client.c9.acks` without a c9."""
    for split in _splits(key, spec, in_service=True):
        client, _, name = split.name.partition(".")
        if split.table == CLIENT and client not in SCOPES and _meanings(split._replace(name=name)):
            return True
    return False


def _similar_name(name: str, spec: Spec) -> str:
    """The name that this one ends with, as `producer.acks` does, or that it misspells; empty if there is none."""
    if name in ("brokers", "servers"):
        return "nodes"
    if name in ("load", "rps", "qps", "throughput"):
        return "traffic"
    shorthands = [shorthand for service in spec.services for shorthand in system_of(service.kind).machines.shorthands]
    if f"{name}s" in shorthands:
        return f"{name}s"
    real = {
        plain(real_name): real_name for service in spec.services for real_name in reversed(real_names_of(service.kind))
    }
    if NICKNAMES.get(name) in real:
        return real[NICKNAMES[name]]
    unscoped = re.sub(rf".*({'|'.join(SCOPES)})_(properties_)?", "", plain(name))
    close = [unscoped] if unscoped in real else get_close_matches(plain(name), real, n=1, cutoff=SIMILAR)
    return real[close[0]] if close else ""


def why_unmodelled(key: str, spec: Spec) -> str:
    """A sentence if a real system has this setting, which has no meaning here; otherwise empty."""
    reason = ""
    for split in _splits(key, spec):
        for pattern, advice in _unmodelled(split.name, split.service.kind):
            product = _product(split.service.kind)
            sentence = f'the playground does not model the {product} setting "{brief(key)}"'
            sentence += f". Remove it{advice and '; '}{advice}."
            # Between several systems, its dots, hyphens or underscores decide.
            if fnmatchcase(split.name.removeprefix("--"), pattern):
                return sentence
            reason = reason or sentence
    return reason


def _unmodelled(name: str, kind: str) -> Iterator[tuple[str, str]]:
    """The system's patterns that match the name, each with its advice."""
    spelling = spelling_of(kind)
    names = _without_prefixes(name, kind)
    for patterns, advice in (*spelling.instead.items(), (spelling.unmodelled, "")):
        for pattern in patterns.split():
            if any(fnmatchcase(spelling, plain(pattern)) for spelling in names):
                yield pattern, advice


def _product(kind: str) -> str:
    part = system_of(kind).production
    return part.product.split()[0] if part else kind
