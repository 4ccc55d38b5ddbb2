"""Tells the walks that a script's `follow` asks for, as blocks of its report.

They are read from a replay of the finished run, so a script without `follow` pays nothing for them.
"""

from collections.abc import Iterator, Sequence

from playground.cluster import Recording, Session, changes_nodes, play_again, service_named
from playground.meters import LiveRecorder
from playground.model import Ask
from playground.narration.follow.walk import Walk, replay
from playground.narration.live.monitor import Monitor
from playground.record import WalkBlock
from playground.scripts.steps import FollowedCommand

CUT_SHORT = 'The script stops following here. To see the rest, put a longer "wait" after the command.'


def walks_in(original: Session, recording: Recording, followed: Sequence[FollowedCommand]) -> Iterator[WalkBlock]:
    """A block for each followed request, and one for each service that a followed action may concern.

    `recording` is that of the `original` session up to the end of the script. A walk ends with it at the latest, or
    where the next one begins.
    """
    session = Session(recording.spec, recording.seed)
    session.kept = original.kept
    monitor = Monitor(LiveRecorder(session, only_requests=True))
    given = [command for command in followed if command.number < len(recording.interventions)]
    for command, later in zip(given, (*given[1:], None), strict=False):
        play_again(session, recording.first(command.number), command.at)
        walks = [Walk(session, service=service, monitor=monitor) for service in _services(session, command)]
        part = recording if later is None else recording.first(later.number)
        end = recording.until if later is None else later.at
        replay(session, part, walks, min(command.until, end), stops_at_end=False)
        replay(session, part, walks, end)
        yield from (_block(walk, command, monitor) for walk in walks if walk.follower is not None)
        for walk in walks:
            walk.close()


def _services(session: Session, followed: FollowedCommand) -> list[str]:
    """The services whose reactions are told. An empty name stands for the request itself."""
    command = followed.command
    if isinstance(command, Ask) and not changes_nodes(command):
        return [""]
    if named := service_named(command):
        return [named]
    return [service.name for service in session.spec.services]


def _block(walk: Walk, followed: FollowedCommand, monitor: Monitor) -> WalkBlock:
    follower = walk.follower
    assert follower is not None, "The walk has begun."
    is_cut_short = not follower.is_over
    if follower.awaits_outcome:
        follower.tell_outcome()
    width = len(str(len(walk.steps)))
    lines = [f"{number:>{width}}. {step.at / 1e6:.3f} s  {step.text}" for number, step in enumerate(walk.steps, 1)]
    if is_cut_short:
        lines.append(CUT_SHORT)
    label = f'"{followed.title}" in {monitor.title(follower.followed().service)}'
    return WalkBlock(at=followed.at, label=label, columns=(), rows=(), lines=tuple(lines))
