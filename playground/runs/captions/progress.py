"""The captions of a script that is running, with the nodes that it has chosen so far."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import lru_cache

from playground.runs.captions.steps import Caption, captions
from playground.runs.script import Line, Script, named
from playground.session.language import parse, write
from playground.session.language.names import IT
from playground.session.language.steps import After, At, Let, Now
from playground.session.session import Session


def captions_so_far(
    lines: tuple[Line, ...], script: Script, session: Session, foreseen: Mapping[str, Sequence[str]]
) -> list[Caption]:
    """As of the session's moment, which may be earlier than the script's. `foreseen` has nodes of names yet to come."""
    ended = [at for at in script.ended_at if at <= session.world.now]
    lets = [(place, each.step.name) for place, each in enumerate(lines) if isinstance(each.step, Let)]
    given, names = named(dict(script.names)), [name for _, name in lets]
    nodes = {
        name: tuple(given[name] if place < len(ended) else foreseen.get(name, ()))
        for place, name in lets
        if names.count(name) == 1 and name != IT and (name in given or place >= len(ended))
    }
    instants = set(ended)
    resolved = {
        (each.at, each.typed): each.text for each in session.interventions if each.typed and each.at in instants
    }
    done = []
    for place, (at, line) in enumerate(zip(ended, lines, strict=False)):
        actions = line.step.actions if isinstance(line.step, Now | At | After) else ()
        if len(actions) == 1 and (text := resolved.get((at, write(actions[0].command)))):
            done.append((place, text))
    return _captions(lines, tuple(each.name for each in session.spec.services), tuple(nodes.items()), tuple(done))


@lru_cache(maxsize=2)
def _captions(
    lines: tuple[Line, ...],
    services: tuple[str, ...],
    nodes: tuple[tuple[str, tuple[str, ...]], ...],
    done: tuple[tuple[int, str], ...],
) -> list[Caption]:
    """The screen asks for every frame."""
    known = {name: group for name, group in nodes if group}
    return captions([each.step for each in lines], services, known, {place: parse(text) for place, text in done})
