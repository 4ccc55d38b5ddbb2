"""Turns the traces that programs have left into evidence: messages, output, crashes and tracebacks."""

from collections.abc import Iterator, Sequence

from playground.checks import PEER_MESSAGE, Evidence, Remark, Seen
from playground.io import brief
from playground.text import join_with_and
from playground.usercode.hosts.program.activity import Activity

LONGEST_FAILURE = 150
MOST_ADDRESSES = 3
ITSELF = ("127.", "0.0.0.0")
NEARBY = (*ITSELF, "10.0.0.", "10.1.0.", "255.")
"""How the addresses begin that lead to a node."""
IDLE = Remark(
    "idle",
    "the programs wrote no files, sent no messages and printed no normal output",
    "check that each script calls its entry point",
)
APART = Remark("apart", "the programs never sent each other a message", "check each program's list of peers")


def evidence_in(lives: Sequence[tuple[str, Activity]], must_talk: bool, may_talk: bool, has_work: bool) -> Evidence:
    """`lives` have their nodes. `has_work` says whether another check has seen something work.

    Programs that `may_talk` have no service, so whatever they send must be meant for each other.
    """
    activities = [life for _, life in lives]
    unheard = APART if must_talk and not has_work else None
    has_tried = any(life.has_tried if must_talk else _has_tried_others(node, lives) for node, life in lives)
    if has_tried:
        unheard = Remark(
            "unheard", "the programs sent messages to each other, but none were received", _about_addresses(activities)
        )
    arrived = sum(life.heard.total() for life in activities)
    seen = [
        Seen(PEER_MESSAGE, "messages between programs", arrived, if_never=unheard if may_talk else None),
        Seen("write", "writes sent", sum(life.writes for life in activities)),
        Seen("crash", "crashes", sum(len(life.crashes) for life in activities)),
        Seen("lost-thread", "threads and tasks that died", sum(len(life.raised) for life in activities)),
        Seen("traceback", "logged tracebacks", sum(map(_logged, activities))),
    ]
    if activities and not has_work and not has_tried:
        traces = sum(life.lines + life.has_saved for life in activities)
        # A server that nobody asks has shown nothing, unless its whole work was to open its port and close it.
        is_done = any(life.addresses and life.has_finished for life in activities)
        seen.append(Seen("output", "lines and files written", traces, if_never=None if is_done else IDLE))
    remarks = tuple(remark for node, life in lives for remark in _remarks(node, life))
    return Evidence(seen=tuple(seen), remarks=remarks, saves=sum(life.has_saved for life in activities))


def _has_tried_others(node: str, lives: Sequence[tuple[str, Activity]]) -> bool:
    """A program may well connect to a server in one of its own threads, which not every life gets to start."""
    used = [address for owner, life in lives if owner == node for address in life.addresses]
    own = {(address.port, address.is_tcp) for address in used if address.is_bound}
    tried = (address for address in used if not address.is_bound)
    return any((address.port, address.is_tcp) not in own or not address.host.startswith(ITSELF) for address in tried)


def _about_addresses(activities: list[Activity]) -> str:
    used = [address for life in activities for address in life.addresses]
    bound = {(address.port, address.is_tcp) for address in used if address.is_bound}
    if foreign := [address for address in used if not address.is_bound and not address.host.startswith(NEARBY)]:
        return f"{foreign[0].host} is outside the simulated cluster; use localhost instead"
    missed = {f"{address.host}:{address.port}" for address in used if (address.port, address.is_tcp) not in bound}
    if not missed:
        return "check that the programs' addresses match"
    only = f"; the only open port is {bound.pop()[0]}" if len(bound) == 1 else ""
    return f"no program listens on {join_with_and(sorted(missed)[:MOST_ADDRESSES])}{only}"


def _logged(life: Activity) -> int:
    """Python prints a traceback for each crash too."""
    return max(0, life.tracebacks.count - len(life.crashes) - len(life.raised))


def _remarks(node: str, life: Activity) -> Iterator[Remark]:
    yield from life.breakpoints
    for library in life.stand_ins:
        yield Remark("stand-in", f"a simulated {library} replaced the real library")
    for failure in life.crashes[:1]:
        yield Remark("crash", f"the program on {node} crashed: {brief(failure, LONGEST_FAILURE)}")
    for raised in life.raised[:1]:
        owner = "library " if raised.what in ("thread", "task") and not raised.is_own else ""
        yield Remark("lost-thread", f"a {owner}{raised.what} died on {node}: {brief(raised.failure, LONGEST_FAILURE)}")
    if _logged(life):
        yield Remark("traceback", f"{node} logged a traceback: {brief(life.tracebacks.first, LONGEST_FAILURE)}")
