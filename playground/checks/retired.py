"""The ids of checks that a release had and that are gone. Scenarios may still name them in `fails` and `may_fail`."""

from __future__ import annotations

from collections.abc import Container, Iterable

RETIRED: dict[str, str] = {}
"""By old id: the id of the check that it was merged into, or an empty text if it was removed."""


def successors(names: Iterable[str], current: Container[str]) -> tuple[str, ...]:
    """The ids as they are called today, without those of removed checks. An id may begin with a service: `raft2:ID`.

    `current` has the checks of the cluster: one system may keep an id that another has retired.
    """
    found = []
    for name in names:
        service, colon, check = name.rpartition(":")
        while f"{service}{colon}{check}" not in current and check in RETIRED:
            check = RETIRED[check]
        if check or not name:
            found.append(f"{service}{colon}{check}")
    return tuple(dict.fromkeys(found))
