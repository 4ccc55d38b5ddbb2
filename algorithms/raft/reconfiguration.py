"""How etcd changes its members: one at a time, and only if the others keep a quorum (`--strict-reconfig-check`).

`member add` gives a vote at once, even to a member that never starts, and `member remove` ends one. A request that
names all voters stands for an operator's whole procedure, in which each new member is a learner until it has caught up.

In etcd's source, the checks are `mayAddMember`, `mayRemoveMember` and `ValidateMaxLearnerConfig`.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from algorithms.raft import membership, rules
from algorithms.raft.etcd import EtcdServer
from algorithms.raft.messages import Configuration
from algorithms.raft.rafthttp import Streams
from algorithms.raft.settings import RaftSettings
from algorithms.raft.state import Change, LeaderState
from algorithms.replicated.changes import answer_done, answer_given_up, answer_if_late
from algorithms.replicated.messages import ChangeConfiguration
from algorithms.replicated.server import Caller
from algorithms.units import SECOND

HEALTH_INTERVAL = 5 * SECOND
"""A member counts as healthy once it has been connected for so long."""

UNHEALTHY = "etcdserver: unhealthy cluster"
NOT_ENOUGH_STARTED = "etcdserver: re-configuration failed due to not enough started members"
TOO_MANY_LEARNERS = "etcdserver: too many learner members in cluster"

Voters = tuple[str, ...]


class Step(Change):
    """The addition or removal of one member, on the way to the voters of `goal`."""

    __slots__ = ("goal",)

    def __init__(self, state: ConnectedServer, caller: Caller, voters: Voters, goal: Voters) -> None:
        super().__init__(state, caller, voters, force=False)
        self.goal = goal


class ConnectedServer(EtcdServer):
    """A server that knows its connections to its peers, and checks membership changes against them."""

    __slots__ = ("founders", "streams")

    def __init__(self, name: str, configuration: Configuration, settings: RaftSettings) -> None:
        super().__init__(name, configuration, settings)
        self.founders = configuration.voters
        self.streams = Streams(self)

    def change_configuration(self, caller: Caller, request: ChangeConfiguration) -> None:
        """A forced change skips etcd's checks."""
        if request.force:
            super().change_configuration(caller, request)
        else:
            reconfigure(self, self._leadership, caller, request)

    def complete_change(self, change: Change) -> None:
        """Take the next step, if the request needs another."""
        if isinstance(change, Step) and change.voters != change.goal:
            begin_next_step(self, self._leadership, change)
        else:
            super().complete_change(change)

    def connected(self, lasting: int = 0) -> list[str]:
        """This member, and those that have been connected to it for at least that long (us)."""
        peers = (peer for (peer, _), since in self.streams.active.items() if self.now - since >= lasting or not lasting)
        return [self.name, *peers]

    def has_started(self, name: str) -> bool:
        """Whether a member is known to have run. etcd keeps that in its log, and so also knows it after a restart."""
        return name == self.name or name in self.founders or name in self.peers


# ---------------------------------------------------------------- requests


def reconfigure(state: ConnectedServer, leading: LeaderState, caller: Caller, request: ChangeConfiguration) -> None:
    """An operator's request. A retry of the one in progress waits for the same answer."""
    goal = request.voters_after(state.configuration.voters)
    change = leading.change
    if change is not None and caller.retries(change.caller):
        change.caller = caller
        change.tries += 1
    elif reason := _why_no_learner(state, leading, request):
        _refuse(state, caller, goal, reason)
    elif reason := membership.why_not_yet(state, leading):
        _postpone(state, caller, goal, reason)
    elif state.configuration.voters == goal:
        answer_done(state, caller)
    elif not answer_if_late(state, caller):
        _check_and_begin(state, leading, caller, request)


def _check_and_begin(
    state: ConnectedServer, leading: LeaderState, caller: Caller, request: ChangeConfiguration
) -> None:
    """etcd has one error for members that are missing and for those that are new. Only the latter is worth a retry."""
    voters = state.configuration.voters
    goal = request.voters_after(voters)
    connected = state.connected()
    steps = list(_steps_to(state, goal))
    if reason := _why_unsafe(state, steps, connected):
        _refuse(state, caller, goal, reason)
    elif not _has_quorum(voters, connected):
        # In etcd a removal needs a majority of the old voters. Here the new ones would decide at once.
        _postpone(state, caller, goal, f"{_too_few(voters, connected)}, so no change can be committed")
    elif _why_unsafe(state, steps, state.connected(HEALTH_INTERVAL)):
        _postpone(state, caller, goal, f"{UNHEALTHY}: too few voters have been connected for 5 s")
    elif request.voters:
        membership.begin_change(state, leading, Step(state, caller, steps[0], goal))
    else:
        _change_at_once(state, leading, Step(state, caller, goal, goal))


def _change_at_once(state: ConnectedServer, leading: LeaderState, step: Step) -> None:
    """Add or remove a voter without asking whether it runs."""
    is_alone = len(state.configuration.voters) == 1
    leading.change = step
    membership.enter_joint(state, leading, step)
    if is_alone:
        # etcd's lone member commits this by itself. Ours needs the new one, but no other log can replace the entry.
        leading.change = None
        answer_done(state, step.caller)


def begin_next_step(state: ConnectedServer, leading: LeaderState, done: Step) -> None:
    """Begin the next step, without the 5 s for which an operator would have to wait after some."""
    steps = list(_steps_to(state, done.goal))
    if reason := _why_unsafe(state, steps, state.connected()):
        state.explain(rules.REFUSE_CHANGE, voters=done.goal, obstacle=reason)
        answer_given_up(state, done, reason)
        return
    step = Step(state, done.caller, steps[0], done.goal)
    step.tries = done.tries
    membership.begin_change(state, leading, step)


def _refuse(state: ConnectedServer, caller: Caller, goal: Voters, reason: str) -> None:
    state.explain(rules.REFUSE_CHANGE, voters=goal, obstacle=reason)
    state.changes_given_up[caller.client_id, caller.sequence] = reason
    state.refuse(caller, reason)


def _postpone(state: ConnectedServer, caller: Caller, goal: Voters, reason: str) -> None:
    state.explain(rules.ONE_CHANGE, voters=goal, obstacle=reason)
    state.refuse(caller, reason, retriable=True)


def _steps_to(state: ConnectedServer, goal: Voters) -> Iterator[Voters]:
    """The voters after each step. Dead members leave first, then new ones join, and the leader leaves last."""
    voters = state.configuration.voters
    connected = state.connected()
    leaving = [name for name in voters if name not in goal]
    dead = [name for name in leaving if name not in connected]
    joining = [name for name in goal if name not in voters]
    living = [name for name in leaving if name in connected]
    living.sort(key=lambda name: name == state.name)
    for name in (*dead, *joining, *living):
        voters = tuple(sorted({*voters} ^ {name}))
        yield voters


# ---------------------------------------------------------------- etcd's checks


def _why_no_learner(state: ConnectedServer, leading: LeaderState, request: ChangeConfiguration) -> str:
    """By default etcd allows one learner. One that is connected will soon vote, so the request can wait for that."""
    learners = leading.change.learning if leading.change is not None else {}
    stuck = [name for name in learners if name not in state.connected()]
    newcomers = [name for name in request.voters if name not in (*state.configuration.voters, *learners)]
    if not (stuck and newcomers):
        return ""
    return f"{TOO_MANY_LEARNERS}: {stuck[0]} is one, and is not connected; bring it back first"


def _why_unsafe(state: ConnectedServer, steps: Sequence[Voters], healthy: Collection[str]) -> str:
    """Why etcd would refuse one of the steps; empty if it would not. Each new member is expected to start."""
    voters = state.configuration.voters
    started = [name for name in voters if state.has_started(name)]
    healthy = [*healthy]
    for after in steps:
        (name,) = {*voters} ^ {*after}
        if name in after:
            reason = _why_not_add(voters, name, started, healthy)
            started.append(name)
            healthy.append(name)
        else:
            reason = _why_not_remove(state, after, name, started, healthy)
        if reason:
            return reason
        voters = after
    return ""


def _why_not_add(voters: Voters, new: str, started: Collection[str], healthy: Collection[str]) -> str:
    """The present members must be a majority of the larger cluster. A lone member may always get a second."""
    if len(voters) == 1:
        return ""
    needed = _quorum(len(voters) + 1)
    for error, able, lack in ((NOT_ENOUGH_STARTED, started, "started"), (UNHEALTHY, healthy, "connected")):
        missing = [name for name in voters if name not in able]
        count = len(voters) - len(missing)
        if count < needed:
            counts = f"with {new} a majority is {needed}, and only {count} of the voters {_are(count)} {lack}"
            return f"{error}: {counts}; first remove or bring back {', '.join(missing)}"
    return ""


def _why_not_remove(
    state: ConnectedServer, remaining: Voters, leaving: str, started: Collection[str], healthy: Collection[str]
) -> str:
    """A member that is down may always go. One that runs must leave a healthy majority behind."""
    if not remaining:
        return f"{NOT_ENOUGH_STARTED}: {leaving} is the last member"
    if not _has_quorum(remaining, started):
        missing = ", ".join(name for name in remaining if name not in started)
        return f"{NOT_ENOUGH_STARTED}: first remove or start {missing}"
    if leaving not in state.connected():
        return ""
    # etcd subtracts the leaving member even if it is too new to have been counted.
    count = sum(name in healthy for name in (*remaining, leaving)) - 1
    needed = _quorum(len(remaining))
    if count >= needed:
        return ""
    missing = ", ".join(name for name in remaining if name not in healthy)
    counts = f"without {leaving} a majority is {needed}, and only {count} of the others {_are(count)} connected"
    return f"{UNHEALTHY}: {counts}; first remove or bring back {missing}"


def _quorum(voters: int) -> int:
    return voters // 2 + 1


def _has_quorum(voters: Voters, able: Collection[str]) -> bool:
    return sum(name in able for name in voters) >= _quorum(len(voters))


def _too_few(voters: Voters, connected: Collection[str]) -> str:
    count = sum(name in connected for name in voters)
    return f"only {count} of {len(voters)} voters {_are(count)} connected"


def _are(count: int) -> str:
    return "is" if count == 1 else "are"
