"""The captions of a script that is running, with the nodes that it has chosen so far."""

from collections.abc import Mapping, Sequence
from functools import lru_cache

from playground.cluster import Session
from playground.language import IT, parse, write_command
from playground.model import After, At, Claim, Expect, ExpectFor, Let, Line, Now, WaitUntil
from playground.narration.captions.conditions import condition_clause
from playground.narration.captions.naming import Naming
from playground.narration.captions.steps import Caption, step_captions
from playground.scripts.conditions import named
from playground.scripts.steps import Script
from playground.text import listed


def captions_so_far(
    lines: tuple[Line, ...], script: Script, session: Session, foreseen: Mapping[str, Sequence[str]]
) -> list[Caption]:
    """As of the session's moment, which may be earlier than the script's. `foreseen` has nodes of names yet to come."""
    ended = [at for at in script.ended_at if at <= session.world.now]
    lets = [(place, line.step.name) for place, line in enumerate(lines) if isinstance(line.step, Let)]
    given = named(dict(script.names))
    names = [name for _, name in lets]
    nodes = {
        name: tuple(given[name] if place < len(ended) else foreseen.get(name, ()))
        for place, name in lets
        if names.count(name) == 1 and name != IT and (name in given or place >= len(ended))
    }
    instants = set(ended)
    resolved = {
        (command.at, command.typed): command.text
        for command in session.interventions
        if command.typed and command.at in instants
    }
    done = []
    failed = {claim.line for claim in script.claims if not claim.held}
    skipped = set()
    for place, (at, line) in enumerate(zip(ended, lines, strict=False)):
        actions = line.step.actions if isinstance(line.step, Now | At | After) else ()
        if len(actions) == 1 and (text := resolved.get((at, write_command(actions[0].command)))):
            done.append((place, text))
        if len(actions) == 1 and line.number in failed and not actions[0].refused:
            skipped.add(place)
    told = _captions(lines, tuple(service.name for service in session.spec.services), tuple(nodes.items()), tuple(done))
    return [caption._replace(is_skipped=True) if caption.place in skipped else caption for caption in told]


def unmet_caption(claim: Claim, lines: tuple[Line, ...], script: Script) -> str:
    """The sentence for a step that did not come true. It has a time, since it may have come true by the end."""
    naming = Naming([service.name for service in script.session.spec.services])
    naming.meanings = {name: listed(nodes) for name, nodes in named(dict(script.names)).items()}
    place = next((place for place, line in enumerate(lines) if claim.line and line.number == claim.line), None)
    when = f"At {claim.at / 1e6:.2f} s"
    match None if place is None else lines[place].step:
        case WaitUntil(condition) | Expect(condition) | ExpectFor(condition):
            return f"{when}, the scenario expected that {condition_clause(condition, naming)}."
        case Let(_, who):
            return f"{when}, the scenario could not find {naming.who(who)}."
        case _:
            told = (
                caption.text for caption in captions_so_far(lines, script, script.session, {}) if caption.place == place
            )
            return f"This step did not go as expected: {next(told, claim.text)}"


@lru_cache(maxsize=2)
def _captions(
    lines: tuple[Line, ...],
    services: tuple[str, ...],
    nodes: tuple[tuple[str, tuple[str, ...]], ...],
    done: tuple[tuple[int, str], ...],
) -> list[Caption]:
    """The screen asks for every frame."""
    known = {name: group for name, group in nodes if group}
    return step_captions([line.step for line in lines], services, known, {place: parse(text) for place, text in done})
