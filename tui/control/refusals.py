"""What a web page cannot run. The build checks a teacher's files with this, and the page whatever it opens."""

from __future__ import annotations

from playground.config import programs_of
from playground.io import BadInput
from playground.model import Spec
from playground.model.catalogue import IN_PROCESSES


def starts_programs(spec: Spec) -> bool:
    """Whether the cluster needs processes or sockets."""
    return any(service.kind in IN_PROCESSES for service in spec.services) or bool(programs_of(spec))


def refuse_programs(spec: Spec, what: str) -> None:
    """Raise BadInput if the cluster needs what a page does not have."""
    if starts_programs(spec):
        raise BadInput(f"{what} starts programs, and a browser has no processes or sockets for them")
