"""The lines with which a chaos script gives load to a service that has none."""

from playground.config import SENDERS, varied
from playground.io import BadInput
from playground.model import Spec
from playground.system_api import system_of, write_list


def load_lines(spec: Spec, service: str) -> tuple[str, ...]:
    """Lines that this cluster accepts; none if the service can have no workload."""
    kind = next(candidate.kind for candidate in spec.services if candidate.name == service)
    settings = [f"workload.{service}.rate=10"]
    if len(spec.clients) > SENDERS:
        settings.append(f"workload.{service}.clients={write_list(spec.clients[:SENDERS])}")
    if prerequisite := system_of(kind).workloads.prerequisite:
        settings.append(f"{service}.{prerequisite}")
    try:
        varied(spec, settings)
    except BadInput:
        return ()
    rate, *others = (f"set {setting}" for setting in settings)
    return (f"{rate}  # per client", *others)
