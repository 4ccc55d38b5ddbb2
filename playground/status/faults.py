"""Clauses on missing nodes, with which a cause begins: `n4 is down, so ...`."""

from __future__ import annotations

from collections.abc import Sequence

from playground.status.servers import Servers


def so(faults: Sequence[str], mechanism: str) -> str:
    """The faults, and then what they lead to. If none is in force any more, only what is seen remains."""
    return f"{together(faults)}, so {mechanism}" if faults else mechanism


def together(clauses: Sequence[str]) -> str:
    """`n3 is down and n4 is slow`. A comma keeps `and` apart from one that joins names."""
    if len(clauses) <= 1:
        return "".join(clauses)
    is_plain = len(clauses) == 2 and not any(" and " in clause for clause in clauses)
    return f"{', '.join(clauses[:-1])}{' and ' if is_plain else ', and '}{clauses[-1]}"


def absences(servers: Servers, missing: Sequence[str]) -> list[str]:
    """Why these servers are missing: a clause for those that are down, one for those that are cut off, and so on."""
    by_trouble: dict[str, list[str]] = {}
    for name in missing:
        by_trouble.setdefault(servers.trouble(name), []).append(name)
    return [_absence(servers, names) for names in by_trouble.values()]


def _absence(servers: Servers, names: Sequence[str]) -> str:
    return "the network is split" if servers.is_split(names) else servers.absence(names)
