"""What is under test, as the injector sees it: what it is built to survive, and what can be aimed at.

Each system says that in its `FaultModel`. This module joins the answers of all services of a cluster.
"""

from collections.abc import Sequence

from playground.language import names_of, parse_step
from playground.model import Ask, Now, ServiceSpec, Spec, StepActions
from playground.model.catalogue import HOSTS, names
from playground.nemesis.fault_kinds import LISTED, OF_ALL
from playground.system_api import FaultDraws, FaultModel, ServiceFaults, system_of

LEADING = ("leader", "primary")
"""The roles that count as the leader."""
EXTRA_REQUEST = "errand"
"""The kind of `FaultModel.extra_requests`. It takes part where the system's own kinds do. In a thorough profile it
also does for a system without such kinds, unless the scenario excludes any kind."""


def models_of(spec: Spec) -> list[tuple[ServiceSpec, FaultModel]]:
    return [(service, system_of(service.kind).fault_model) for service in spec.services]


def kinds_for(spec: Spec) -> tuple[str, ...]:
    """The names of all faults that are possible in this cluster, in the order in which random numbers refer to them."""
    general = LISTED if service_with_leader(spec) else OF_ALL
    return (*general, *(kind for faults in service_faults(spec, ()) for kind in faults.kinds))


def survived_kinds(spec: Spec) -> tuple[str, ...]:
    """The kinds of `kinds_for` that the servers of every service are built to survive."""
    limits = [model.survives for _, model in models_of(spec) if model.survives]
    # A system has faults of its own only if it survives them.
    return tuple(kind for kind in kinds_for(spec) if kind not in LISTED or all(kind in limit for limit in limits))


def survives_full_restart(spec: Spec) -> bool:
    return all(model.survives_full_restart for _, model in models_of(spec))


def survives_full_power_loss(spec: Spec) -> bool:
    return all(model.survives_full_power_loss for _, model in models_of(spec))


def budget_of(spec: Spec) -> int:
    """How many servers every service can do without, but at least one."""
    own = (model.budget(service.settings) for service, model in models_of(spec))
    return max(1, min([(len(spec.nodes) - 1) // 2, *(budget for budget in own if budget is not None)]))


def failover_time(spec: Spec) -> int:
    """How long the slowest service needs to notice a dead server (us)."""
    return max(model.failover_time(service.settings) for service, model in models_of(spec))


def spared_clients(spec: Spec) -> tuple[str, ...]:
    """The client nodes that stand for reliable infrastructure."""
    return tuple(name for _, model in models_of(spec) for name in model.spared)


def program_services(spec: Spec) -> list[str]:
    """The services that run users' programs."""
    return [service.name for service in spec.services if any(system_of(service.kind).user_code.programs(service))]


def service_with_leader(spec: Spec) -> str:
    """The first service with a leader, which is the target of the kinds of leaders; empty if there is none."""
    return next((service.name for service in spec.services if "leader" in system_of(service.kind).inspection.roles), "")


def has_leaders(spec: Spec) -> bool:
    """Whether a service has one of the `LEADING` roles."""
    return any(role in LEADING for service in spec.services for role in system_of(service.kind).inspection.roles)


def service_faults(
    spec: Spec, requests: Sequence[Ask], has_rare_ones: bool = False, is_live: bool = False
) -> tuple[ServiceFaults, ...]:
    """The faults of single services. Of several services with the same kinds, only the first takes part.

    They are in the order of the registry, so the order of services in a file does not affect random choices.
    `is_live` asks for those that suit real clients and programs.
    """
    order = (*names(), *HOSTS)
    found: dict[tuple[str, ...], ServiceFaults] = {}
    for service, model in sorted(models_of(spec), key=lambda pair: order.index(pair[0].kind)):
        if is_live:
            made = model.live_faults(service, spec)
        else:
            made = (model.rare_faults if has_rare_ones else model.faults)(service, requests, spec.clients)
        if made is not None:
            found.setdefault(made.kinds, made)
    return tuple(found.values())


class ExtraRequests:
    """The `FaultModel.extra_requests` of all services, as a `ServiceFaults`."""

    kinds = (EXTRA_REQUEST,)

    def __init__(self, spec: Spec, has_rare_ones: bool = False) -> None:
        self._spec = spec
        self.texts = tuple(
            text.format(service=service.name)
            for service, model in models_of(spec)
            for text in (*model.extra_requests, *(model.rare_requests if has_rare_ones else ()))
        )

    def begin(self, draws: FaultDraws) -> None:
        """The requests need no preparation."""

    def actions(self, kind: str, lasts: int, draws: FaultDraws) -> StepActions:
        step = parse_step(draws.any(self.texts), "an extra request", 1, names_of(self._spec))
        assert isinstance(step, Now), f"An extra request begins at once, unlike {step}."
        return step.actions
