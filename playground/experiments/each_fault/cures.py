"""Proposes a design that survives each single fault. Systems know their own arithmetic; this adds servers and zones."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from string import ascii_lowercase

from msgspec.structs import replace

from playground.config import key_of, nodes_in, parts_of, real_spelling, zone_names
from playground.experiments.each_fault.effects import Effect
from playground.io import BadInput
from playground.language import next_name
from playground.model import After, Ask, At, Line, Now, Spec, StepAction, requests_in
from playground.record import LOST
from playground.scripts.files import NO_FAULT, Scenario, edited
from playground.system_api import Cure, Exposure, system_of, write_list

MOST_ADDED = 4
"""Servers. One broker with one separate controller needs so many to have three of each."""
FEWEST_ZONES = 3
"""Of two zones, one has at least half of the voters."""


class CureSearch:
    """Looks for the cure of the `effects` that faults have had on a scenario with these `settings`."""

    def __init__(self, scenario: Scenario, settings: Sequence[str], effects: Sequence[Effect]) -> None:
        self._scenario = scenario
        self._settings = settings
        self._harmful = [effect for effect in effects if effect.is_harmful]

    def proposal(self) -> Cure | None:
        """The cure that adds the fewest servers; None if no system knows one."""
        for layout in _layouts(self._spec_with(())):
            with suppress(BadInput):  # The scenario's other settings do not suit this layout.
                if cure := self._cure_in(layout):
                    return cure if cure.settings or cure.requests else None
        return None

    def _spec_with(self, further: Sequence[str]) -> Spec:
        """Raises BadInput."""
        return edited(self._scenario, (*self._settings, *further, NO_FAULT.setting)).spec

    def _cure_in(self, layout: tuple[str, ...]) -> Cure | None:
        spec = self._spec_with(layout)
        asked = [ask.request for line in self._scenario.lines for ask in requests_in(line.step)]
        cures = []
        for service, _ in parts_of(spec):
            is_harmed = any(effect.service == service.name for effect in self._harmful)
            if not is_harmed and not layout:  # Another layout could harm a service that has survived in this one.
                continue
            exposure = Exposure(spec.members(service.name), _domains(spec), asked)
            if (cure := system_of(service.kind).fault_model.cure(service, exposure)) is None:
                return None
            cures.append(cure)
        settings = (*layout, *(setting for cure in cures for setting in cure.settings), *self._preventions())
        return Cure(
            settings=self._as_typed(settings),
            requests={old: new for cure in cures for old, new in cure.requests.items() if new != old},
            remark=" ".join(dict.fromkeys(cure.remark for cure in cures if cure.remark)),
        )

    def _preventions(self) -> Iterator[str]:
        """The settings against the documented weaknesses that have lost writes."""
        findings = (finding for effect in self._harmful for finding in effect.run.by_design)
        return (finding.prevention for finding in findings if LOST in finding.harm and finding.prevention)

    def _as_typed(self, settings: Sequence[str]) -> tuple[str, ...]:
        """The settings that change the cluster, under their real names. Raises BadInput."""
        ours = list({key_of(setting): setting for setting in settings}.values())
        wanted = self._spec_with(ours)
        kept = [_spelled(wanted, setting) for setting in ours]
        for setting in tuple(kept):
            others = [override for override in kept if override != setting]
            with suppress(BadInput):
                if self._spec_with(others) == wanted:
                    kept = others
        return tuple(kept)


def _spelled(spec: Spec, setting: str) -> str:
    """Under its real name. Where that is ours too, our value stays: `all` reads better than `-1`."""
    real = real_spelling(spec, setting)
    return setting if key_of(real) == key_of(setting) else real


def cured_lines(lines: Sequence[Line], cure: Cure) -> tuple[Line, ...]:
    """The steps with the cure's requests in place of their own."""

    def cured(action: StepAction) -> StepAction:
        command = action.command
        if not isinstance(command, Ask) or command.request not in cure.requests:
            return action
        return replace(action, command=replace(command, request=cure.requests[command.request]))

    return tuple(
        replace(line, step=replace(line.step, actions=tuple(map(cured, line.step.actions))))
        if isinstance(line.step, Now | At | After)
        else line
        for line in lines
    )


def _domains(spec: Spec) -> list[frozenset[str]]:
    zones = [frozenset(nodes_in(spec, zone, spec.nodes)) for zone in zone_names(spec)]
    return [*zones, *(frozenset([node]) for node in spec.nodes if not any(node in zone for zone in zones))]


def _layouts(spec: Spec) -> Iterator[tuple[str, ...]]:
    """Settings for the servers and their zones, from the present ones to those that differ most."""
    spread = ("zone_aware=true",) if spec.zones and not spec.zone_aware else ()
    nodes = spec.nodes
    for added in range(MOST_ADDED + 1):
        servers = (_nodes_setting(nodes),) if added else ()
        yield (*servers, *spread)
        if members := [f"{service.name}.members={write_list(nodes)}" for service in spec.services if service.members]:
            yield (*servers, *members, *spread)
        if zone_names(spec):
            yield (*servers, *members, *_even_zones(spec), *spread)
        nodes = (*nodes, next_name(nodes[-1], (*nodes, *spec.clients)))


def _nodes_setting(nodes: tuple[str, ...]) -> str:
    is_numbered = all(node == f"n{number}" for number, node in enumerate(nodes, 1))
    return f"nodes={len(nodes) if is_numbered else write_list(nodes)}"


def _even_zones(spec: Spec) -> Iterator[str]:
    """Settings that give the servers at least three zones in turn. A service's own zones would overrule them."""
    names = list(zone_names(spec))
    if names == list(ascii_lowercase[: len(names)]):
        yield f"zones={max(len(names), FEWEST_ZONES)}"
    else:
        further = (f"zone{number}" for number in range(len(names) + 1, FEWEST_ZONES + 1))
        yield f"zones={write_list([*names, *further])}"
    for service in spec.services:
        unzoned = system_of(service.kind).machines.in_zones(service.settings, ())
        for name in unzoned.__struct_fields__:
            if getattr(unzoned, name) != getattr(service.settings, name):
                yield f"{service.name}.{name}=[]"
