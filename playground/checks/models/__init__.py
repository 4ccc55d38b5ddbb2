"""The models that a history can be checked by: registers, sets, queues, locks and others.

Start with `catalogue`, which has the table of models and applies one. If the user names no model, `guessing` picks it
from the operations. `own` takes a model that the user has written.

A model sees only operations, so it checks a real system's history in the same way as a simulated one.
"""

from playground.checks.models.catalogue import check

__all__ = ["check"]
