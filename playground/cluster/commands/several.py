"""Takes a command with a count, such as `add 3 consumers`, apart into the requests that are recorded."""

from collections.abc import Callable, Iterator

from msgspec.structs import replace

from algorithms.machine import Failed, Record, Unknown, counted
from nodes.random_streams import RandomStream
from playground.cluster.commands.add_and_remove_nodes import removed_nodes
from playground.cluster.commands.one_move_at_a_time import Delay, until_accepted
from playground.cluster.session import Session
from playground.cluster.timelines import title_of
from playground.config import longest_reaction
from playground.health import Health
from playground.io import BadInput
from playground.language import ADD_NODE, REMOVE_NODE, resolve_command, write_command
from playground.model import Ask, Command, Named, Several, repetitions, verb_of, with_nodes
from playground.text import lasting

GRID = 100_000
"""How often an operator looks whether a change is done (us)."""


def one_by_one(session: Session, command: Command) -> tuple[Command, ...]:
    """The single requests of a command with a count; any other command alone.

    Raises BadInput if the count is too high now, so that no part of such a command is carried out.
    """
    if not (isinstance(command, Ask) and isinstance(command.request, Several)):
        return (command,)
    session.run_until(session.world.now)  # The count must see what earlier commands of this instant have done.
    resolve_command(command, session.world, session.spec, RandomStream(session.seed, "dry run"))

    if leaving := leaving_nodes(session, command):
        single = command.request.request
        return tuple(replace(command, request=with_nodes(single, (Named(name),))) for name in leaving)
    return repetitions(command)


def at_an_operators_pace(session: Callable[[], Session], command: Command) -> Iterator[Command | int | Delay]:
    """Yields each single request, and between them the instants until which the caller must let time pass.

    A `Delay` follows the instants of a wait for data to move, for the caller to report.

    The real systems take one change of members at a time, so in production a node waits for the one before it. Raises
    BadInput if that one does not get done. The `session` is asked anew each time, since going back in time replaces it.
    """
    *earlier, last = one_by_one(session(), command)
    must_wait = session().spec.production and isinstance(last, Ask) and verb_of(last.request) in (ADD_NODE, REMOVE_NODE)
    for single in earlier:
        asked_before = len(session().answers.requests)
        healthy_before = _healthy_services(session())
        yield single
        if must_wait:
            if delay := (yield from until_accepted(session, last)):
                yield delay
            yield from _until_done(session, asked_before, healthy_before)
    yield last


def _healthy_services(session: Session) -> list[str]:
    return [name for name in session.timelines if session.state(name).status.health is Health.OK]


def _until_done(session: Callable[[], Session], asked_before: int, healthy_before: list[str]) -> Iterator[int]:
    """Wait until the latest requests have ended, and the services that were healthy before them are so again."""
    longest = longest_reaction(session().spec)
    deadline = session().world.now + longest
    while reason := _why_unfinished(session(), asked_before, healthy_before):
        if session().world.now >= deadline:
            raise BadInput(f"the remaining nodes were skipped because {reason} after {lasting(longest)}")
        yield session().world.now + GRID
    for request, outcome in _requests_since(session(), asked_before):
        if isinstance(outcome, Failed | Unknown):
            raise BadInput(f'the remaining nodes were skipped because "{request}" did not succeed')


def _requests_since(session: Session, asked_before: int) -> list[tuple[str, Record | None]]:
    """The text and the outcome of each request after the first `asked_before`."""
    answers = session.answers
    answers.copy_outcomes_from(session.world)
    latest = list(answers.requests.items())[asked_before:]
    return [(write_command(replace(ask, client=None)), answers.outcome(number)) for number, ask in latest]


def _why_unfinished(session: Session, asked_before: int, healthy_before: list[str]) -> str:
    for request, outcome in _requests_since(session, asked_before):
        if outcome is None:
            return f'"{request}" had received no response'
    healthy = _healthy_services(session)
    for name in healthy_before:
        if name not in healthy:
            return f"{title_of(session.spec, name)} was not healthy"
    return ""


def leaving_nodes(session: Session, command: Command) -> list[str]:
    """The servers that `remove 2 nodes` means now, the newest first; none for any other command. Raises BadInput."""
    several = command.request if isinstance(command, Ask) else None
    if not isinstance(several, Several) or verb_of(several) != REMOVE_NODE:
        return []
    count = several.count
    others = (*session.spec.clients, *removed_nodes(session))
    members = [name for name in reversed(session.world.names) if name not in others]
    if count >= len(members):
        raise BadInput(f"the cluster has {counted(len(members), 'node')}, so removing {count} would leave none")
    return members[:count]
