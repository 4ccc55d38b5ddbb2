"""The models that a history can be checked by. `check` is the way in from Python."""

from playground.checks.models.catalogue import check

__all__ = ["check"]
