"""Clauses on missing nodes, with which a cause begins: `n4 is down, so ...`."""

from collections.abc import Sequence


def so(faults: Sequence[str], mechanism: str) -> str:
    """The faults, and then what they lead to. If none is in force any more, only what is seen remains."""
    return f"{together(faults)}, so {mechanism}" if faults else mechanism


def together(clauses: Sequence[str]) -> str:
    """`n3 is down and n4 is slow`. A comma keeps `and` apart from one that joins names."""
    if len(clauses) <= 1:
        return "".join(clauses)
    is_plain = len(clauses) == 2 and not any(" and " in clause for clause in clauses)
    return f"{', '.join(clauses[:-1])}{' and ' if is_plain else ', and '}{clauses[-1]}"
