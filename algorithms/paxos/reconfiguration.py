"""Changing the acceptors (Paxos Made Simple, section 3, end; Lamport, Malkhi, Zhou 2010, "Reconfiguring a State
Machine").

New acceptors first learn what is chosen and promise the leader's ballot. Then the configuration is proposed like any
value. Chosen in slot i, it counts from slot i + alpha on, and the leader fills the slots up to there with no-ops. The
old acceptors are needed until a quorum of the new ones has on disk that all slots before are chosen.

A change can replace every acceptor. If the leader fails before the new acceptors have learned of the change, the former
acceptors keep contacting them until they have.
"""

from __future__ import annotations

from algorithms.ballots import why_broken
from algorithms.machine import CancelTimer, SetTimer
from algorithms.paxos import rules
from algorithms.paxos.log import span
from algorithms.paxos.messages import Configuration, TakeOver
from algorithms.paxos.proposer import ask_one, assign, begin_round, has_promised, propose, send_open
from algorithms.paxos.state import Change, LeaderState, Progress, State, become_follower
from algorithms.replicated.changes import answer_done, answer_given_up, answer_if_late
from algorithms.replicated.messages import ChangeConfiguration, NoOp
from algorithms.replicated.server import Caller

# ---------------------------------------------------------------- requests


def change_configuration(state: State, leading: LeaderState, caller: Caller, request: ChangeConfiguration) -> None:
    """An administrator's request. A retry of the change in progress waits for the same answer."""
    acceptors = tuple(sorted(dict.fromkeys(request.voters)))
    change = leading.change
    if change is not None and caller.retries(change.caller) and change.acceptors == acceptors:
        change.caller = caller
        change.tries = change.tries + 1
    elif reason := _why_never(state, acceptors):
        state.explain(rules.IMPOSSIBLE_CHANGE, acceptors=acceptors, obstacle=reason)
        state.refuse(caller, reason)
    elif reason := _why_not_yet(state, leading):
        state.explain(rules.ONE_CHANGE, acceptors=acceptors, obstacle=reason)
        state.refuse(caller, reason, retriable=True)
    elif state.configurations.newest.configuration.acceptors == acceptors:
        answer_done(state, caller)
    elif not answer_if_late(state, caller):
        _begin(state, leading, caller, acceptors, request.force)


def _why_never(state: State, acceptors: tuple[str, ...]) -> str:
    """Why these can never be the acceptors; empty if they can."""
    if not acceptors:
        return "at least one server must be an acceptor"
    if state.settings.allow_broken_quorums:
        return ""
    return why_broken(len(acceptors), state.quorums_among(Configuration(acceptors)))


def _why_not_yet(state: State, leading: LeaderState) -> str:
    """What a change has to wait for; empty if it may begin."""
    if state.commit_index < leading.settled:
        return f"slot {leading.settled}, proposed in an earlier ballot, is not chosen yet"
    if leading.change is not None or is_changing(state, leading):
        return "another change is under way"
    return ""


def is_changing(state: State, leading: LeaderState) -> bool:
    """Whether a configuration is proposed, or chosen and not in force yet, or in force without this server."""
    newest = state.configurations.newest
    if newest.slot > state.commit_index + 1 or state.name not in newest.configuration.acceptors:
        return True
    return any(isinstance(value, Configuration) for value in leading.values.values())


def update_peers(state: State, leading: LeaderState) -> None:
    """Make peers of all acceptors that count for a slot not chosen yet, or may turn out to, of those that are to be
    added, and of former ones that do not know yet that they no longer count."""
    proposed = [value for value in leading.values.values() if isinstance(value, Configuration)]
    configurations = (*state.configurations.since(state.commit_index + 1), *proposed)
    names = {name: None for configuration in configurations for name in configuration.acceptors}
    if leading.change is not None:
        names.update(dict.fromkeys(leading.change.learning))
    names.update(leading.leaving)
    names.pop(state.name, None)
    leading.set_peers(tuple(sorted(names)))


# ---------------------------------------------------------------- new acceptors


def _begin(state: State, leading: LeaderState, caller: Caller, acceptors: tuple[str, ...], force: bool) -> None:
    newest = state.configurations.newest.configuration.acceptors
    learning = tuple(name for name in acceptors if name not in newest)
    leading.change = Change(state, caller, acceptors, learning, force)
    if not learning:
        _probe_acceptors(state, leading, leading.change)
        return
    state.explain(rules.LEARN_FIRST, learners=tuple(learning))
    update_peers(state, leading)
    begin_round(state, leading)
    _set_learners_timer(state)


def _set_learners_timer(state: State) -> None:
    """The change is given up if the new acceptors make no progress in this time."""
    timeout = state.settings.election_timeout_longest * 4
    state.effects.append(SetTimer("catch_up", timeout, timeout))


def advance_change(state: State, leading: LeaderState) -> None:
    """A server was heard, or a heartbeat is due: ask new acceptors that are up to date to promise this ballot, and go
    on once all of them have.

    So the leader always has a quorum of phase 1 of any configuration it proposes, and needs no second phase 1.
    """
    change = leading.change
    preparation = state.preparation
    if change is None or change.proposed or preparation is None:
        return
    if change.round:
        _propose_if_answered(state, leading, change)
        return
    missing = [name for name in change.learning if name not in preparation.promised]
    for name in missing:
        if _is_up_to_date(state, leading.progress[name]):
            ask_one(state, preparation, name, preparation.asked.get(name) or leading.next_slot)
    if missing:
        return
    if has_promised(state, preparation, Configuration(change.acceptors)):
        _probe_acceptors(state, leading, change)
        return
    for name in change.acceptors:  # The quorum that elected this leader may have been one without them.
        if name not in preparation.promised and name != state.name:
            ask_one(state, preparation, name, preparation.asked.get(name) or leading.next_slot)


def _is_up_to_date(state: State, progress: Progress) -> bool:
    return progress.round > 0 and progress.commit_index + state.settings.alpha > state.commit_index


def _probe_acceptors(state: State, leading: LeaderState, change: Change) -> None:
    """Ask the future acceptors to answer a heartbeat round before they are proposed.

    If no quorum of them is up, nothing could be chosen any more, not even the way back. etcd has the same check, as
    strict reconfiguration.
    """
    change.round = leading.round + 1
    timeout = state.settings.election_timeout_longest
    state.effects.append(SetTimer("catch_up", timeout, timeout))
    begin_round(state, leading)
    _propose_if_answered(state, leading, change)


def _propose_if_answered(state: State, leading: LeaderState, change: Change) -> None:
    needed = state.quorums_among(Configuration(change.acceptors)).phase_2
    if change.force or len(change.acceptors) - len(_silent(state, leading, change)) >= needed:
        _propose_change(state, leading, change)


def _silent(state: State, leading: LeaderState, change: Change) -> list[str]:
    """The future acceptors that have not answered the round."""
    others = [name for name in change.acceptors if name != state.name]
    return [name for name in others if name not in leading.progress or leading.progress[name].round < change.round]


def check_learners(state: State) -> None:
    """The timer `catch_up` fired: give the change up if the future acceptors have made no progress."""
    leading = state.leading
    change = leading.change if leading is not None else None
    if leading is None or change is None or change.proposed:
        return
    if change.round:
        silent = _silent(state, leading, change)
        count = len(change.acceptors)
        there = f"{count - len(silent)} of {count} acceptors is not a quorum"
        _give_up(state, leading, change, f"{' '.join(silent)} could not be reached, and {there}")
        return
    seen = tuple(leading.progress[name].commit_index for name in change.learning)
    if seen != change.seen:
        change.seen = seen
        _set_learners_timer(state)
        return
    _give_up(state, leading, change, f"{' '.join(change.learning)} could not be reached, or did not catch up")


def _give_up(state: State, leading: LeaderState, change: Change, reason: str) -> None:
    leading.change = None
    state.explain(rules.GIVE_UP_CHANGE, acceptors=change.acceptors, obstacle=reason)
    update_peers(state, leading)
    answer_given_up(state, change, reason)


# ---------------------------------------------------------------- alpha


def _propose_change(state: State, leading: LeaderState, change: Change) -> None:
    change.proposed = True
    state.effects.append(CancelTimer("catch_up"))
    configuration = Configuration(change.acceptors)
    slot = propose(state, leading, configuration)
    state.explain(rules.ALPHA, acceptors=change.acceptors, slot=slot, start=slot + state.settings.alpha)


def after_choice(state: State, leading: LeaderState, before: int) -> None:
    """The commit index has advanced from `before`: bring a configuration that is chosen into force.

    Only the log says how far a change has come, so a new leader resumes the change its predecessor began.
    """
    newest = state.configurations.newest
    if state.commit_index + 1 < newest.slot:
        _end_outdated_lease(state, leading, before)
        _fill(state, leading, newest.slot - 1)
    elif before + 1 < newest.slot:
        _in_force(state, leading, newest.slot)


def _end_outdated_lease(state: State, leading: LeaderState, before: int) -> None:
    """Drop the lease if a configuration before the newest has just come into force: its acceptors have not granted it.

    No leader proposes two configurations less than alpha slots apart, but one may adopt them from two ballots.
    """
    in_force = state.configurations.from_slot(state.commit_index + 1)[0]
    if leading.reads.lease_began is not None and before + 1 < in_force.slot:
        # The new acceptors have granted no lease, so they could elect another leader while this one answers reads.
        leading.reads.forget_lease()


def _fill(state: State, leading: LeaderState, last: int) -> None:
    """Put no-ops into the slots before the configuration counts, so as not to wait for that many commands."""
    if leading.next_slot > last:
        return
    state.explain(rules.FILL_ALPHA, slots=span(leading.next_slot, last))
    while leading.next_slot <= last:
        assign(leading, NoOp())
    send_open(state, leading)
    update_peers(state, leading)


def _in_force(state: State, leading: LeaderState, first: int) -> None:
    old = state.configuration_for(first - 1).acceptors
    new = state.configuration_for(first).acceptors
    leading.leaving.update(dict.fromkeys(name for name in old if name not in new and name != state.name))
    leading.reads.forget_lease()
    update_peers(state, leading)
    begin_round(state, leading)
    settle_change(state, leading)


def settle_change(state: State, leading: LeaderState) -> None:
    """The change is done once a quorum of the new acceptors has on disk that all slots before it are chosen. Former
    acceptors may leave once they know it too."""
    newest = state.configurations.newest
    commit_index = state.commit_index
    last = newest.slot - 1
    if commit_index < last:
        return
    for name in list(leading.leaving):
        if leading.progress[name].commit_index >= last:
            del leading.leaving[name]
            update_peers(state, leading)
    know = [name for name in newest.configuration.acceptors if _knows(state, leading, name, last)]
    if len(know) >= state.quorums_among(newest.configuration).phase_2:
        _done(state, leading, know)


def _knows(state: State, leading: LeaderState, name: str, slot: int) -> bool:
    return name == state.name or (name in leading.progress and leading.progress[name].commit_index >= slot)


def _done(state: State, leading: LeaderState, know: list[str]) -> None:
    change = leading.change
    newest = state.configurations.newest
    if change is not None and change.proposed and change.acceptors == newest.configuration.acceptors:
        leading.change = None
        state.explain(rules.CHANGE_DONE, acceptors=change.acceptors)
        answer_done(state, change.caller)
    if state.name not in newest.configuration.acceptors:
        state.send(know[0], TakeOver(state.ballot))
        become_follower(state, rules.REMOVED.words())
