"""The sentences on the stages of a user's write in a replicated log: appended, stranded, overwritten and answered."""

from __future__ import annotations

from algorithms.machine import Failed, Ok
from playground.health import ServiceState
from playground.text import listed, they
from tui.frame.traced_write import TracedWrite
from tui.systems.display import LogAccess


def appended(write: TracedWrite, server: str, access: LogAccess) -> str:
    """Describe the first append of a write that is not committed."""
    place = access.place(next(iter(write.terms)))
    return (
        f"{server} accepts {write.client}'s write {write.label}, and appends it to its log{place}. It is not "
        f"{access.final} until a majority has stored it, so {write.client} gets no reply yet."
    )


def stranded(write: TracedWrite, state: ServiceState, access: LogAccess) -> str:
    """Describe an uncommitted write that the leader does not have. Return "" for any other write."""
    holders = write.uncommitted_holders
    if write.committed or not holders or not state.leader or state.leader in holders:
        return ""
    where = f"{write.label} is stranded on {listed(holders)}"
    reason = f"{state.leader} does not have it, and it is not {access.final}"
    return f"{where}: {reason}. {write.client} has not been told that it succeeded."


def overwritten(write: TracedWrite, position: int, leader: str, has_healed: bool, access: LogAccess) -> str:
    """Describe that servers have discarded the write at a position. `leader` is empty if there is none now."""
    subject = they(sorted(write.overwritten[position]), "overwrites", "overwrite")
    source = f"the log of the leader, {leader}" if leader else "a later leader's log"
    text = f"{subject} {write.label}{access.place(position)} with {source}."
    if has_healed:
        text = f"The partition has healed. {text}"

    if position in write.committed:
        return f"{text} A {access.final} write is lost."
    if write.committed:
        return f"{text} That entry was never {access.final}; only {write.client}'s retry was."
    lesson = f"A write is not safe until it is {access.final}"
    return f"{text} {lesson}, and {write.client} was never told that this one succeeded."


def answered(write: TracedWrite, access: LogAccess) -> str:
    """Describe the outcome that the client has just reported."""
    client = write.client
    if isinstance(write.outcome, Failed):
        return f"{client} reports that its write {write.label} has failed."
    if not isinstance(write.outcome, Ok):
        return f"{client} gives up on {write.label}. It was never told that the write succeeded, or that it failed."

    place = access.place(write.committed[0]) if write.committed else ""
    told = f"Only now is {client} told that it succeeded."
    if write.committed and write.committed[0] != next(iter(write.terms)):
        return f"{client} retries {write.label}, and this time it is {access.final}{place}. {told}"
    return f"{write.label} is {access.final}{place}. {told}"
