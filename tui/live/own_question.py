"""The question "what if" about settings that the user has typed."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from playground.config import USE, active_settings, as_options, format_for_title, key_of, time_to_settle
from playground.debugger.time_travel import acks_set_by, new_acks
from playground.io import BadInput
from playground.language import parse
from playground.model import Spec, is_socket_line
from playground.record import MAY_FAIL
from playground.scripts.files import SETTLE_KEY
from playground.text import join_with_and
from tui.live.answering import LONGEST
from tui.live.last_fault import first_fault, last_fault
from tui.live.live import LiveRun
from tui.live.what_if import WhatIf, concerned, spec_of
from tui.systems.what_if import Question

WHERE = "set"
LONGEST_VALUE = 16
"""A longer value is not repeated beside the chart."""


def own_question(run: LiveRun, present: WhatIf, settings: Sequence[str]) -> Question:
    """Return the question for these settings, which covers all faults of the run. Raises BadInput."""
    for key in map(key_of, settings):
        if key in (SETTLE_KEY, MAY_FAIL):
            raise BadInput(f'"{key}" applies only to the end of a script')
    old = run.session.spec
    new = spec_of(present.with_further(settings).applied(WHERE))
    names = [service.name for service in old.services]
    if [service.name for service in new.services] != names:
        options = as_options(settings) if USE in map(key_of, settings) else present.with_further(settings).options
        raise BadInput(f'a replay needs the same services; start another cluster with "playground play{options}"')

    values = _changed_values(old, new)
    services = concerned(replace(old, clients=new.clients), new, names)  # A service's shorthand can add clients.
    if new == old:
        services = _services_with_other_acks(run, settings)
        if not services:
            raise BadInput(f"this cluster already has {format_for_title(settings)}, so there is nothing to compare")
    service = services[0] if len(services) == 1 else ""
    subject = run.monitor.title(service) if service else "the cluster"
    changes = [format_for_title([setting.removeprefix(f"{service}.")]) for setting in settings]
    question = Question(f"{subject} had {join_with_and(changes)}", tuple(settings), values, service)

    commands = run.branches.current.interventions
    first = first_fault(commands, old)
    last = last_fault(commands, old)
    if first == last:
        return question
    # Otherwise the comparison would end as soon as both runs have recovered from the first fault.
    recovery = max(time_to_settle(spec, LONGEST) for spec in (old, new))
    return replace(question, fault=first, watch_for=last.at - first.at + recovery)


def _changed_values(old: Spec, new: Spec) -> tuple[str, str]:
    """Return the old and the new value if exactly one setting differs and they are short, or else empty strings."""
    before = {setting.key: setting.value for setting in active_settings(old)}
    changed = [setting for setting in active_settings(new) if setting.value != before.get(setting.key)]
    if len(changed) != 1 or changed[0].key not in before:
        return "", ""
    values = before[changed[0].key].strip('"'), changed[0].value.strip('"')
    return values if max(map(len, values)) <= LONGEST_VALUE else ("", "")


def _services_with_other_acks(run: LiveRun, settings: Sequence[str]) -> list[str]:
    """Return the services to which the user has written with another `acks` than the one in these settings."""
    spec = run.session.spec
    overruled = acks_set_by(settings, spec)
    branch = run.branches.current
    texts = (branch.interventions[place].text for place in branch.typed)
    if not any(new_acks(parse(text), spec, overruled) for text in texts if not is_socket_line(text)):
        return []
    return sorted({service for service, _ in overruled})
