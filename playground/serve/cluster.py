"""Which cluster `playground serve` serves: that of a scenario, or one of the systems that were named."""

import os
from collections.abc import Callable, Sequence

from msgspec.structs import replace

from playground.checks.log_anomalies import consequences_of
from playground.config import apply_set_options, time_to_settle
from playground.debugger.time_travel import with_settings
from playground.io import BadInput, brief, nearest
from playground.model import ServiceSpec, Spec, service_of, with_gateways
from playground.model.catalogue import names, other_names, system_called
from playground.record import EXERCISED
from playground.runner import check_names
from playground.scripts.files import Scenario, all_names, built_in_scenarios, is_built_in, load
from playground.system_api import system_of

NODES = 3

SETTLE = 30_000_000
"""Microseconds for a cluster to recover in the end. Real clients may have written far more than a workload."""


def served_scenario(
    what: Sequence[str],
    nodes: int | None,
    settings: Sequence[str],
    notice: Callable[[str], None],
    real_timings: bool = False,
) -> Scenario:
    """The scenario with gateways; one without steps if `what` are systems, or nothing. Raises BadInput."""
    what = [_system_for(each, notice) for each in what]
    if len(what) == 1 and what[0] not in names() and (is_built_in(what[0]) or os.path.exists(what[0])):
        if nodes is not None:
            raise BadInput("--nodes cannot be used with a scenario, which has its own cluster")
        scenario = load(what[0])
        if not any(system_of(service.kind).adapter for service in scenario.spec.services):
            raise BadInput(
                f"no service in {scenario.name} supports real clients; valid systems: {', '.join(_speaking())}"
            )
        chaos = scenario.chaos and replace(scenario.chaos, is_served=True)
        scenario = replace(scenario, spec=for_real_clients(scenario.spec, only_limits=True), chaos=chaos)
    else:
        services = tuple(map(_service, dict.fromkeys(what or _usual(notice))))
        spec = Spec(tuple(f"n{number + 1}" for number in range(nodes or NODES)), services=services)
        scenario = without_steps(spec)
    if real_timings:
        scenario = with_real_timings(scenario)
    spec = with_settings(scenario, settings).spec if settings else scenario.spec
    return replace(scenario, spec=with_gateways(spec), typed="")


def with_real_timings(scenario: Scenario) -> Scenario:
    """The scenario with the real systems' timings wherever it has the default. Raises BadInput."""
    if not any(system_of(service.kind).real_timings for service in scenario.spec.services):
        raise BadInput(f"real timings exist for {_with_real_timings()}, and this cluster has neither")
    spec = apply_set_options(scenario.spec, ["real_timings=true"], "with real timings")
    settle = max(scenario.expect.settle, time_to_settle(spec, SETTLE))
    return replace(scenario, spec=spec, expect=replace(scenario.expect, settle=settle))


def _with_real_timings() -> str:
    return " and ".join(timings.product for name in _speaking() if (timings := system_of(name).real_timings))


def allowing(scenario: Scenario, checks: Sequence[str]) -> Scenario:
    """The scenario in which these checks may fail too, and those that follow from them. Raises BadInput."""
    known = check_names(scenario.spec)
    allowed = (*checks, *(name for name in consequences_of(checks) if name in known))
    if unknown := [each for each in allowed if each not in (*known, EXERCISED)]:
        hint = nearest(unknown[0], known) or f"; valid checks: {', '.join(known)}"
        raise BadInput(f'unknown check "{brief(unknown[0])}"{hint}')
    return replace(scenario, expect=replace(scenario.expect, may_fail=(*scenario.expect.may_fail, *allowed)))


def names_a_cluster(word: str) -> bool:
    """Whether the word is a system, a built-in scenario or the file of a scenario."""
    return word in names() or word in built_in_scenarios() or word.endswith(".toml")


def _system_for(word: str, notice: Callable[[str], None]) -> str:
    """The system to serve for the name of a product, which is the first that speaks its protocol; else the word."""
    alike = system_called(word)
    if not alike or word in names() or os.path.isfile(word):
        return word
    if not system_of(alike).adapter or alike == word.casefold().replace("-", "_"):
        return alike
    protocol = system_of(alike).load_adapter().protocol
    if protocol.casefold() != word.casefold():
        notice(f'"{word}" stands for {alike}, whose servers speak only the protocol of {protocol}')
        return alike
    first = next(each for each in _usual(lambda _: None) if system_of(each).load_adapter().protocol == protocol)
    if first != alike:
        notice(f"{first} serves the protocol of {protocol}; {alike} speaks it too, and is closer to {protocol} itself")
    return first


def without_steps(spec: Spec) -> Scenario:
    """The scenario in which this cluster only serves."""
    title = f"real clients on {', '.join(service.name for service in spec.services)}"
    return Scenario.of_spec(for_real_clients(spec), "serve", title, SETTLE)


def for_real_clients(spec: Spec, only_limits: bool = False) -> Spec:
    """The cluster with links like TCP, and with the settings that real clients expect wherever it has the default.

    `only_limits` leaves what a scenario may rely on, and only raises the limits on the timeouts that clients ask for.
    """
    services = tuple(_suited(service, only_limits) for service in spec.services)
    return replace(spec, services=services, network=replace(spec.network, tcp=True))


def _suited(service: ServiceSpec, only_limits: bool) -> ServiceSpec:
    system = system_of(service.kind)
    if not system.adapter:
        return service
    usual = system.machines.settings()
    own = system.load_adapter().settings
    limits = {key: value for key, value in own.items() if key.endswith("_timeout")}
    wanted = limits if only_limits else own
    unset = {key: value for key, value in wanted.items() if getattr(service.settings, key) == getattr(usual, key)}
    return replace(service, settings=replace(service.settings, **unset))


def _speaking() -> list[str]:
    return [name for name in names() if system_of(name).adapter]


def _usual(notice: Callable[[str], None]) -> list[str]:
    """The systems of the default cluster, as far as the libraries of their adapters are installed."""
    found = []
    for system in map(system_of, _speaking()):
        try:
            if system.demo.workload is not None and system.load_adapter():
                found.append(system.name)
        except BadInput as missing:
            notice(f"{system.name} is left out: {missing}")
    return found


def _service(name: str) -> ServiceSpec:
    if name not in names() or not system_of(name).adapter:
        raise BadInput(_why_not(name))
    return service_of(name)


def _why_not(name: str) -> str:
    speaking = _speaking()
    if name in names():
        return f"{name} does not support real clients; valid systems: {', '.join(speaking)}"
    if is_built_in(name) or os.path.exists(name):
        return f'"{brief(name)}" is a scenario, which has its own cluster; specify it on its own'
    hint = nearest(name, (*speaking, *other_names(), *all_names())) or f"; valid systems: {', '.join(speaking)}"
    return f'no such system, scenario or file "{brief(name)}"{hint}'
