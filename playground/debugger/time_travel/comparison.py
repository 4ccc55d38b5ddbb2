"""Two runs side by side: where they part. And two settings, over many pairs of runs.

One pair proves nothing about a setting, because any change also moves who happens to win the next election. So the
effect of a setting is the median difference over pairs with the same seeds, with its confidence interval.
"""

from collections.abc import Iterator, Sequence
from itertools import chain, zip_longest
from typing import NamedTuple

import msgspec

from algorithms.machine import Answer, Asked, Invoke, Note, Received, Record, Send, SetTimer, TimerFired, type_name
from nodes.observation import Booted, Crashed, Injected, Lost, Observation, Turn
from playground.cluster import JOB_STRIDE, Recording, play_again, without_notes
from playground.cluster.event_log import fault_sentence, note_clause
from playground.config import varied
from playground.debugger.time_travel.keyframes import Keyframe
from playground.debugger.time_travel.same_faults import with_further_servers
from playground.debugger.why import completion_words, request_words
from playground.io import brief, duration
from playground.model import Spec
from playground.runner import Run
from playground.scripts.files import Scenario, edited
from playground.system_api import with_bug
from playground.text import difference, field_words, spaced

AT_ONCE = 2_000
"""So many observations of one run are made before it is the other's turn."""


class Divergence(NamedTuple):
    """After `turns` equal turns, at the instant `at` (us), each run did what its sentence says."""

    turns: int
    one: str
    other: str
    at: int


# ---------------------------------------------------------------- where two runs part


def divergence(one: Recording, other: Recording, decimals: int = 6, start: Keyframe | None = None) -> Divergence | None:
    """The first observation that differs, notes apart; None if the histories are equal. Times have `decimals`.

    `start` is a keyframe that both runs pass through.
    """
    turns = start.turns if start else 0
    runs = (_observations_after(start, recording) if start else _observations(recording) for recording in (one, other))
    for ours, theirs in zip_longest(*runs):
        if _bare(ours) != _bare(theirs):
            at = min(observation.at for observation in (ours, theirs) if observation is not None)
            words = words_of(ours, theirs, one.spec, decimals), words_of(theirs, ours, other.spec, decimals)
            return Divergence(turns, *words, at)
        turns += type(ours) is Turn
    return None


def _observations(recording: Recording) -> Iterator[Observation]:
    """A planted bug is in the whole process, so the two runs take turns with theirs."""
    seen: list[Observation] = []
    with with_bug(recording.plant), Run.guarded(recording, observers=(seen.append,)) as running:
        instants = running.go_on()
        has_ended = False
    while not has_ended:
        with with_bug(recording.plant), running.guard():
            has_ended = not any(len(seen) >= AT_ONCE for _ in instants)
        yield from seen
        seen.clear()


def _observations_after(start: Keyframe, recording: Recording) -> Iterator[Observation]:
    seen: list[Observation] = []
    session = start.session()
    session.world.add_observer(seen.append)
    for until in chain(range(start.at, recording.until, JOB_STRIDE), [recording.until]):
        play_again(session, recording, until)
        yield from seen
        seen.clear()


def _bare(seen: Observation | None) -> Observation | None:
    return without_notes(seen) if type(seen) is Turn else seen


def words_of(seen: Observation | None, instead: Observation | None, spec: Spec | None = None, decimals: int = 6) -> str:
    """What one run does, with the stress on what differs from `instead`, which the other run does.

    With the run's `spec`, a machine's notes become the sentences of the event log.
    """
    match seen:
        case None:
            return "has ended"
        case Turn():
            kinds = {service.name: service.kind for service in spec.services} if spec else {}
            what = _turn_words(seen, instead, kinds.get(seen.service, ""))
        case Injected():
            what = fault_sentence(seen.fault).removesuffix(".")
        case Lost():
            what = f"{type_name(seen.message)} from {seen.source} to {seen.target} is lost: {seen.reason}"
        case Crashed():
            what = f"{seen.node} crashes: {seen.reason}"
        case Booted():
            what = f"{seen.node} boots"
    return f"{seen.at / 1e6:.{decimals}f} s  {what}"


def _turn_words(turn: Turn, instead: Observation | None, system: str) -> str:
    """The event, and what the machine says of it; if it says the same in both runs, the first effect that differs."""
    other = instead if type(instead) is Turn and (instead.node, instead.service) == (turn.node, turn.service) else None
    match turn.event:
        case Received(source, message):
            theirs = other.event.message if other and type(other.event) is Received else None
            event = f"receives {type_name(message)} from {source}{_differing(message, theirs)}"
        case TimerFired(name):
            event = f'handles the timer "{name}"'
        case Asked(_, command):
            event = f"receives the command: {request_words(command)}"
        case _:
            event = "starts"
    others = other.effects if other else ()
    own: list[Record] = [effect for effect in turn.effects if effect not in others]
    own = own or [
        effect for effect, there in zip(turn.effects, others, strict=False) if effect != there
    ]  # Another order.
    counterparts = (effect for effect in others if own and effect != own[0] and _kind(effect) == _kind(own[0]))
    notes = [note_clause(system, turn.node, effect) for effect in own if type(effect) is Note]
    what = "; ".join(notes) or (_effect_words(own[0], next(counterparts, None)) if own else "")
    return f"{turn.node} ({turn.service}) {event}{what and f' → {what}'}"


def _kind(effect: Record) -> type:
    return type(effect.message if type(effect) is Send else effect)


def _effect_words(effect: Record, instead: Record | None) -> str:
    match effect:
        case Send(target, message):
            theirs = instead.message if type(instead) is Send else None
            return f"sends {type_name(message)} to {target}{_differing(message, theirs)}"
        case Invoke(_, command):
            return f"starts {request_words(command)}"
        case Answer(_, result):
            return f"the request {completion_words(result)}"
        case SetTimer(name, shortest, longest):
            return f'sets the timer "{name}" to {" to ".join(dict.fromkeys(map(duration, (shortest, longest))))}'
    verb, _, noun = spaced(type(effect).__name__).partition(" ")
    if type(instead) is type(effect):
        place, own, _ = difference(effect, instead)
        return f"{verb}s {noun or 'a record'} with {spaced(place)} {own}"
    return f"{verb}s {noun or 'a record'} ({brief(field_words(effect), 100)})"


def _differing(message: Record, instead: Record | None) -> str:
    """The first field in which a message differs from the other run's message of its type, as in ` with term 3`."""
    if type(instead) is not type(message) or instead == message:
        return ""
    place, own, _ = difference(message, instead)
    return f" with {spaced(place)} {own}"


# ---------------------------------------------------------------- another setting


def with_settings(run: Recording | Scenario, settings: Sequence[str]) -> Recording | Scenario:
    """The run in a cluster that is `varied` by these settings. Raises BadInput."""
    if isinstance(run, Scenario) and run.spec.script_rules:
        return edited(run, settings)
    spec = varied(run.spec, settings)
    if isinstance(run, Scenario):
        return msgspec.structs.replace(run, spec=spec)
    commands = tuple(with_further_servers(command, run.spec.nodes, spec.nodes) for command in run.interventions)
    return msgspec.structs.replace(run, spec=spec, interventions=commands)
