"""The `System` for a name. `catalogue` says which there are."""

from __future__ import annotations

from typing import TYPE_CHECKING, cast

from playground.model import catalogue

if TYPE_CHECKING:
    from playground.system_api.system import System


def system_of(name: str) -> System:
    """The system of this name, ready for use: the command language now has its forms. Raises BadInput."""
    return cast("System", catalogue.in_use(name))


def load_system(name: str) -> System:
    """The system of this name, only to look at. Raises BadInput."""
    return cast("System", catalogue.load(name))


def from_elsewhere() -> tuple[System, ...]:
    """The systems of other packages, except those that cannot be loaded."""
    return cast("tuple[System, ...]", catalogue.plugins())
