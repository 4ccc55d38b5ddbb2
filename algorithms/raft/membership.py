"""Configuration changes: new servers learn first, then the old and the new voters decide together, then the new alone
(section 6; dissertation 4.2 and 4.3).

If servers simply switched from the old configuration to the new, then at some moment one majority of the old and
another of the new could each elect a leader for the same term. While the configuration is joint, every decision needs a
majority of both, so neither can act alone. A configuration is in effect as soon as it is in the log, and there is one
change at a time.

A leader attempts each membership request only once. While it waits for a new server to catch up, it tells the client
that the change is in progress. A late retry of an old request cannot undo the same client's next change.
"""

from __future__ import annotations

import msgspec

from algorithms.machine import CancelTimer, Rule, SetTimer
from algorithms.raft import rules
from algorithms.raft.log import agreed, in_words, is_voter
from algorithms.raft.messages import Configuration
from algorithms.raft.replication import append_entry, begin_round
from algorithms.raft.state import CatchingUp, Change, LeaderState, Progress, State, become_follower
from algorithms.replicated.changes import answer_done, answer_given_up, answer_if_late
from algorithms.replicated.messages import ChangeConfiguration
from algorithms.replicated.server import Caller


def change_configuration(state: State, leading: LeaderState, caller: Caller, request: ChangeConfiguration) -> None:
    """An administrator's request. A retry of the change in progress waits for the same answer."""
    voters = tuple(sorted(dict.fromkeys(request.voters)))
    change = leading.change
    if change is not None and caller.retries(change.caller) and change.voters == voters:
        change.caller = caller
        change.tries = change.tries + 1
    elif not voters:
        state.refuse(caller, "at least one server must vote")
    elif reason := why_not_yet(state, leading):
        state.explain(rules.ONE_CHANGE, voters=voters, obstacle=reason)
        state.refuse(caller, reason, retriable=True)
    elif state.configuration.voters == voters:
        answer_done(state, caller)
    elif not answer_if_late(state, caller):
        begin_change(state, leading, Change(state, caller, voters, request.force))


def why_not_yet(state: State, leading: LeaderState) -> str:
    """What a change has to wait for; empty if it may begin.

    Until an entry of its own term is committed, the leader does not know whether an earlier change is still undecided.
    """
    configuration = state.configuration
    if state.settings.commit_before_change and state.commit_index < leading.term_start:
        return f"no entry of term {state.current_term} is committed yet"
    if leading.change is not None or configuration.old_voters or state.log.configuration_index > state.commit_index:
        return "another change is under way"
    return ""


# ---------------------------------------------------------------- new servers catch up


def begin_change(state: State, leading: LeaderState, change: Change) -> None:
    """New servers first receive the log without a vote: a voter that lacks it would delay every commitment."""
    leading.change = change
    configuration = state.configuration
    new = tuple(name for name in change.voters if name not in configuration.voters)
    if not new:
        _probe_voters(state, leading, change)
        return
    change.learning = {name: CatchingUp(state.log.last_index + 1, state.now) for name in new}
    learners = tuple(sorted(dict.fromkeys((*configuration.learners, *new))))
    _append(state, leading, Configuration(configuration.voters, (), learners, new), rules.LEARNERS)
    _set_learners_timer(state)


def _without_joining(configuration: Configuration) -> Configuration:
    """The same voters, and only the permanent learners."""
    learners = tuple(name for name in configuration.learners if name not in configuration.joining)
    return Configuration(configuration.voters, configuration.old_voters, learners)


def _set_learners_timer(state: State) -> None:
    """The change is given up if the new servers make no progress in this time."""
    timeout = state.settings.election_timeout_longest * 4
    state.effects.append(SetTimer("catch_up", timeout, timeout))


def admit_learner(state: State, leading: LeaderState, name: str) -> None:
    """Let `name` receive the log for good, without a vote. No majority changes by it, so it needs no joint phase."""
    configuration = state.configuration
    learners = tuple(sorted((*configuration.learners, name)))
    _append(state, leading, msgspec.structs.replace(configuration, learners=learners), rules.LEARNERS)


def learner_advanced(state: State, leading: LeaderState, name: str, progress: Progress) -> None:
    """A new server has acknowledged entries. A round ends when it has what the log held as the round began.

    A round covers what was appended during the one before, so the rounds usually get shorter. When one takes less than
    an election timeout, or nothing was appended, the server is close enough (dissertation 4.2.1).
    """
    change = leading.change
    if change is None or change.joint or name not in change.learning:
        return
    catching_up = change.learning[name]
    if progress.match_index < catching_up.target:
        return
    took = state.now - catching_up.began_at
    if took < state.settings.election_timeout_shortest or progress.match_index >= state.log.last_index:
        _caught_up(state, leading, change, name)
    elif catching_up.round >= state.settings.learner_rounds:
        _give_up(state, leading, change, f"{name} did not catch up in {catching_up.round} rounds")
    else:
        catching_up.round += 1
        catching_up.target = state.log.last_index
        catching_up.began_at = state.now
        state.explain(rules.ROUNDS, follower=name, milliseconds=took / 1000, round=catching_up.round)


def _caught_up(state: State, leading: LeaderState, change: Change, name: str) -> None:
    state.explain(rules.CAUGHT_UP, follower=name, index=state.log.last_index)
    del change.learning[name]
    if not change.learning:
        _probe_voters(state, leading, change)


def check_learners(state: State) -> None:
    """The timer `catch_up` fired: give the change up if the new servers, or the new voters, have made no progress."""
    leading = state.leading
    change = leading.change if leading is not None else None
    if leading is None or change is None or change.joint:
        return
    if not change.learning:
        _give_up(state, leading, change, _who_is_silent(leading, change))
        return
    learning = [leading.progress[name] for name in change.learning]
    seen = tuple(
        (progress.match_index, progress.transmission.offset if progress.transmission else 0) for progress in learning
    )
    if seen == change.seen:
        _give_up(state, leading, change, f"{' '.join(change.learning)} could not be reached")
    else:
        change.seen = seen
        _set_learners_timer(state)


def _give_up(state: State, leading: LeaderState, change: Change, reason: str) -> None:
    """The voters have not changed, and no later leader continues a change that is not joint: it has surely failed."""
    leading.change = None
    state.effects.append(CancelTimer("catch_up"))
    state.explain(rules.GIVE_UP_CHANGE, voters=change.voters, obstacle=reason)
    if state.configuration.joining:
        _append(state, leading, _without_joining(state.configuration), rules.LEARNERS)
    answer_given_up(state, change, reason)


# ---------------------------------------------------------------- a majority of the new voters answers


def _probe_voters(state: State, leading: LeaderState, change: Change) -> None:
    """Ask the new voters to answer a heartbeat round before they count.

    If no majority of them is up, nothing could be committed any more, not even the way back. etcd has the same check,
    as strict reconfiguration.
    """
    change.round = leading.round + 1
    timeout = state.settings.election_timeout_longest
    state.effects.append(SetTimer("catch_up", timeout, timeout))
    begin_round(state, leading)
    voters_answered(state, leading)


def voters_answered(state: State, leading: LeaderState) -> None:
    """A server has answered a heartbeat round: enter the joint phase if a majority of the new voters has by now."""
    change = leading.change
    if change is None or change.joint or change.learning:
        return
    if change.force or agreed(Configuration(change.voters), leading.rounds()) >= change.round:
        state.effects.append(CancelTimer("catch_up"))
        enter_joint(state, leading, change)


def _who_is_silent(leading: LeaderState, change: Change) -> str:
    rounds = leading.rounds()
    silent = [name for name in change.voters if rounds.get(name, 0) < change.round]
    there = len(change.voters) - len(silent)
    return f"{' '.join(silent)} could not be reached, and {there} of {len(change.voters)} voters is not a majority"


# ---------------------------------------------------------------- joint consensus


def enter_joint(state: State, leading: LeaderState, change: Change) -> None:
    """Append C_old,new: from now on, decisions need a majority of the old voters and one of the new."""
    change.joint = True
    old = state.configuration.voters
    learners = state.configuration.learners
    remaining = tuple(name for name in learners if name not in change.voters)
    differences = [name for name in (*old, *change.voters) if (name in old) != (name in change.voters)]
    if state.settings.single_server_changes and len(differences) == 1:
        old = ()
    _append(state, leading, Configuration(change.voters, old, remaining), rules.JOINT)


def after_commit(state: State, leading: LeaderState) -> None:
    """The commit index has advanced: once C_old,new is committed, append C_new; once C_new is, the change is done.

    Only the log says how far a change has come, so a new leader resumes the change its predecessor began.
    """
    configuration = state.configuration
    if state.log.configuration_index > state.commit_index:
        return
    if configuration.old_voters:
        _append(state, leading, Configuration(configuration.voters, (), configuration.learners), rules.JOINT)
        return
    change = leading.change
    if change is None and configuration.joining:
        state.explain(rules.CANCEL_EARLIER_CHANGE, learners=configuration.joining)
        _append(state, leading, _without_joining(configuration), rules.LEARNERS)
        return
    if change is not None and change.joint:
        leading.change = None
        state.explain(rules.CHANGE_DONE, voters=configuration.voters)
        state.complete_change(change)
    if not is_voter(configuration, state.name):
        become_follower(state, state.current_term, rules.REMOVED.words())


def _append(state: State, leading: LeaderState, configuration: Configuration, rule: Rule) -> None:
    state.explain(rule, configuration=in_words(configuration))
    append_entry(state, leading, configuration)
