"""The checks of primary-backup replication.

Start with `checker`, whose guarantees a partition is expected to break. `invariants` has the rules that hold even then,
and `models` a small world for model checking. A check never reads the service's state or story, so a mistake in those
cannot hide a bug.
"""

from playground.systems.primary_backup.checks.checker import GUARANTEES

__all__ = ["GUARANTEES"]
