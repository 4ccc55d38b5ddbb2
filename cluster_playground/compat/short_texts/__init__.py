"""The short texts that releases gave to notes, which scripts read in the field "what" of events.

A module for each system maps its rules to their texts. The signs are those of `algorithms/wording.py`, but a tuple is
joined by spaces, or by commas with the format `,`. Start with `primary_backup`, a short one. A new rule needs no entry.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from importlib import import_module
from typing import Any

SYSTEMS = (
    "balancer",
    "broker",
    "keeper",
    "paxos",
    "primary_backup",
    "raft",
    "redis_server",
    "replicated",
    "ring",
    "synod",
)


@cache
def texts_of(system: str) -> Mapping[Any, str]:
    """The table of the system with whose name the ids of its rules begin."""
    texts: Mapping[Any, str] = import_module(f"{__name__}.{system}").TEXTS if system in SYSTEMS else {}
    return texts
