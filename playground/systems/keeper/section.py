"""A keeper's section of a report: leaders, sessions, the tree, watch events, guarded writes."""

from __future__ import annotations

from algorithms.machine import Record
from algorithms.units import MS
from nodes.world import World
from playground.io.amounts import write_duration
from playground.session.plugin.system import Section
from playground.systems.keeper import overview
from playground.systems.keeper.ledger import KeeperLedger, notifications


class KeeperFacts(Record, frozen=True):
    """The facts of one service. Times are in us."""

    leader: str
    epoch: int
    reigns: int
    without_leader: int
    transactions: int
    last_zxid: int
    znodes: int
    ephemerals: int
    sessions: int
    sessions_opened: int
    sessions_expired: int
    watches: int
    notifications: int
    guarded_accepted: int
    guarded_rejected: int
    guarded_overwritten: int
    """Writes that the resource accepted after a newer token; they overwrite newer data."""


def section_of(world: World, service: str, ledger: KeeperLedger) -> Section | None:
    """The section of `service`; None if no server is up."""
    state = overview.furthest(world, service)
    if state is None:
        return None
    leaders = overview.in_role(world, service, "leader")
    states = overview.servers(world, service).values()
    facts = KeeperFacts(
        leaders[0] if leaders else "",
        max(each.zab.state.current_epoch for each in states),
        len(ledger.reigns),
        ledger.without_leader,
        ledger.transactions,
        state.tree.last_zxid.number,
        len(state.tree),
        sum(map(len, state.tree.ephemerals.values())),
        len(state.tree.sessions),
        ledger.opened,
        ledger.expired,
        sum(len(each.watches.listed()) for each in states),
        notifications(world, service),
        ledger.accepted,
        ledger.rejected,
        ledger.overwritten,
    )
    lines = _lines(facts, str(state.tree.last_zxid))
    return Section(service, lines, facts, (lines[0], *lines[2:]))


def _lines(facts: KeeperFacts, zxid: str) -> tuple[str, ...]:
    who = f"{facts.leader} leads" if facts.leader else "no server leads"
    leaders, transactions = _count(facts.reigns, "leader"), _count(facts.transactions, "transaction")
    sessions, watches = _count(facts.sessions, "session"), _count(facts.watches, "watch", "es")
    lines = (
        f"{who} at the end, in epoch {facts.epoch}; the run had {leaders}, "
        f"{write_duration(facts.without_leader // MS * MS)} without a leader, and {transactions}",
        f"{_count(facts.znodes, 'znode')}, {facts.ephemerals} of them ephemeral; {sessions} of {facts.sessions_opened} "
        f"opened, {facts.sessions_expired} expired; {watches} left, "
        f"{_count(facts.notifications, 'watch event')} received; the last zxid is {zxid}",
    )
    tried = facts.guarded_accepted + facts.guarded_rejected
    if not tried:
        return lines
    return (
        *lines,
        f"{_count(tried, 'write')} carried a fencing token; of those with an outdated token, the resource rejected "
        f"{facts.guarded_rejected} and accepted {facts.guarded_overwritten}",
    )


def _count(number: int, thing: str, ending: str = "s") -> str:
    return f"{number:,} {thing}{'' if number == 1 else ending}"
