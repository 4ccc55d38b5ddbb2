"""Checks Raft's invariants (Ongaro and Ousterhout 2014, Figure 3) after every turn that could violate them.

Checking must be cheap. Most turns change neither term, role, commit index nor log, and are recognized by a few
comparisons. For the others, each property is checked only for what is new, since it held before. Log Matching compares
an appended entry and the term before it with those of all other logs at this index and term. Of the committed entries,
only the newest is checked, because it implies those before it.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence
from operator import itemgetter

from algorithms import kv
from algorithms.machine import Append, Received, Save, Send, Started
from algorithms.raft.log import members
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import Configuration, Entry, Snapshot
from algorithms.raft.state import State
from algorithms.replicated.messages import ClientRequest, ClientResponse
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.io.wording import format_value
from playground.systems.raft.checks.durability import holders, lacking, votes_for
from playground.systems.raft.checks.removals import is_being_removed
from playground.systems.raft.checks.results import Rule, Violation

MOST_VIOLATIONS = 100
"""The maximum number of recorded violations, because one violation causes many others."""

SWEEP = 1_000
"""Committed entries that are kept at least before old ones are forgotten."""


class ServerState:
    """The state of one server after its last turn."""

    __slots__ = ("commit_index", "current_term", "last_index", "leases", "name", "role", "runs", "state")

    def __init__(self, name: str, state: State) -> None:
        self.name = name
        self.state = state
        self.leases = state.settings.reads == "lease"
        self.runs = [(state.log.base_index, state.log.base_term)]
        """The terms of its log: the index at which each run of entries with the same term begins, and that term."""
        self.write(state.log.first_index, state.log.entries)
        self.remember()

    def write(self, index: int, entries: Sequence[object]) -> None:
        """Replace the log from `index` on by these entries."""
        runs = self.runs
        while runs and runs[-1][0] >= index:
            runs.pop()
        for entry in entries:
            if type(entry) is Entry and (not runs or runs[-1][1] != entry.term):
                runs.append((index, entry.term))
            index += 1

    def term_at(self, index: int) -> int:
        """The term of the entry at `index`, which must not be after the end of the log; 0 if it is no longer known."""
        place = bisect_right(self.runs, index, key=itemgetter(0))
        return self.runs[place - 1][1] if place else 0

    def remember(self) -> None:
        """Keep the current state as the basis for the next turn."""
        state = self.state
        self.role = state.role
        self.current_term = state.current_term
        self.commit_index = state.commit_index
        self.last_index = state.log.last_index


class RaftInvariants:
    """All properties of Figure 3, and the durability of committed entries. Attach it with
    `world.add_observer(invariants.observe)`.

    It can be attached at any time; earlier events are not checked. It belongs to one world and is not pickled with it.
    """

    def __init__(self, world: World, service: str = "raft") -> None:
        self.world = world
        self.service = service
        self.rules = len(Rule)
        self.violations: list[Violation] = []
        self._watched: dict[str, ServerState] = {}
        self._leaders: dict[int, tuple[str, int]] = {}
        """By term: the leader, and in which life."""
        self._seen: dict[tuple[int, int], tuple[int, Entry]] = {}
        """By index and term: the term of the entry before it, and the entry."""
        self._committed: dict[int, Entry] = {}
        """By index: the entry that was first committed there."""
        self._committed_in: dict[int, tuple[int, int]] = {}
        """By the term of the leader that first committed it: the last index, and the term of the entry there."""
        self._floor = 0
        """Every server has what is below this index in its snapshot, and it is forgotten here."""
        self._frontier = 0
        """The last index that was ever committed."""
        self._configuration: Configuration | None = None
        """The configuration that applied there."""
        self._durable: dict[str, int] = {}
        """By server: the last committed entry that was found on its disk."""
        self._newest_leader = (0, "", 0)
        """The newest term that has had a leader, the leader, and since when."""
        self._snapshots: dict[int, Snapshot] = {}
        self._wiped_early: dict[str, Violation] = {}
        """By server that lost entries while its removal was under way: the violation, unless that removal succeeds."""
        for name in world.names:
            self._begin(name)

    def _begin(self, name: str) -> None:
        """Start to track the current life of `name`, if it runs a Raft server."""
        machine = self.world.machine(name, self.service)
        if isinstance(machine, RaftMachine):
            state = machine.state
            self._watched[name] = ServerState(name, state)
            log = state.log
            self._match(name, state, log.first_index, tuple(log.entries))
            self._check_base(name, state)
            if state.role == "leader":
                self._leaders[state.current_term] = (name, self.world.node(name).life)

    def observe(self, observation: Observation) -> None:
        if type(observation) is not Turn or observation.service != self.service:
            return
        if self._wiped_early:
            self._follow_removals()
        if type(observation.event) is Started:
            self._begin(observation.node)
            self._came_back(observation.node)
            return
        watched = self._watched.get(observation.node)
        if watched is None:
            return
        state = watched.state
        if watched.leases and type(observation.event) is Received:
            self._check_read(observation, state)
        if (
            state.commit_index == watched.commit_index
            and state.role == watched.role
            and state.current_term == watched.current_term
            and state.log.last_index == watched.last_index
        ):
            for effect in observation.effects:
                if type(effect) is Append or type(effect) is Save:
                    break
            else:
                return
        self._check_turn(observation, watched, state)

    def _check_turn(self, turn: Turn, watched: ServerState, state: State) -> None:
        led = watched.role == "leader" and watched.current_term == state.current_term
        if state.role == "leader":
            if led:
                self._appends_only(turn, watched, state)
            else:
                self._elected(turn.node, state)
        for effect in turn.effects:
            if type(effect) is Append:
                if effect.index <= watched.last_index:
                    self._overwrites(watched, state, effect.index)
                watched.write(effect.index, effect.records)
                self._match(turn.node, state, effect.index, effect.records)
            elif type(effect) is Save and isinstance(effect.value, Snapshot):
                self._compare_snapshots(turn.node, effect.value)
        if state.commit_index != watched.commit_index:
            self._commit(watched, state)
        watched.remember()

    def _tell(self, rule: Rule, nodes: list[str], sentence: str, cause: str = "") -> None:
        self._record(Violation(self.world.now, self.world.turns, rule, tuple(nodes), sentence, cause))

    def _record(self, violation: Violation) -> None:
        if len(self.violations) < MOST_VIOLATIONS:
            self.violations.append(violation)

    # ------------------------------------------------------------ leaders

    def _elected(self, name: str, state: State) -> None:
        """Election Safety, and Leader Completeness for the new leader."""
        term = state.current_term
        self._newest_leader = max(self._newest_leader, (term, name, self.world.now))
        self._count_votes(name, state)
        ours = (name, self.world.node(name).life)
        led = self._leaders.setdefault(term, ours)
        if led != ours:
            who = led[0] if led[0] != name else "itself before it crashed"
            nodes = [name] if led[0] == name else [led[0], name]
            self._tell(Rule.ELECTION_SAFETY, nodes, f"{name} is elected in term {term}, and so was {who}.")
        self._has_all_committed(name, state)

    def _has_all_committed(self, name: str, state: State) -> None:
        """Leader Completeness."""
        term = state.current_term
        earlier = [last for committed_in, last in self._committed_in.items() if committed_in < term]
        index, of_term = max(earlier, default=(0, 0))
        log = state.log
        if index >= log.base_index and log.term_at(index) != of_term:
            has = (
                f"has one of term {log.term_at(index)} there"
                if index <= log.last_index
                else f"ends at {log.last_index}"
            )
            sentence = (
                f"{name} leads term {term}, but its log lacks the committed entry {index} of term {of_term}: it {has}."
            )
            self._tell(Rule.LEADER_COMPLETENESS, [name], sentence)

    def _count_votes(self, name: str, state: State) -> None:
        """Elected By Majority: counts the votes on the disks of the voters, independently of the candidate's own
        count."""
        term = state.current_term
        configuration = state.configuration
        for voters in filter(None, (configuration.voters, configuration.old_voters)):
            votes = votes_for(self.world, self.service, name, term, voters)
            if 2 * len(votes) <= len(voters):
                given = f"only {', '.join(votes) or 'nobody'} of {', '.join(voters)} voted for it"
                self._tell(Rule.ELECTED_BY_MAJORITY, [name], f"{name} leads term {term}, and {given}.")

    def _check_read(self, turn: Turn, state: State) -> None:
        """Leases Exclusive: a read that is answered immediately depends on the lease alone."""
        message = turn.event.message  # type: ignore[union-attr]
        term, leader, since = self._newest_leader
        if not isinstance(message, ClientRequest) or not isinstance(message.request.command, kv.Get):
            return
        told = [effect.message for effect in turn.effects if isinstance(effect, Send)]
        if term > state.current_term and any(
            isinstance(response, ClientResponse) and response.status == "ok" for response in told
        ):
            what = f"{turn.node} serves a read of {message.request.command.key} by its lease of term"
            sentence = f"{what} {state.current_term}, and {leader} leads term {term}."
            cause = f"{leader} was elected at {since / 1e6:.3f} s, before the lease had ended by {turn.node}'s clock"
            self._tell(Rule.LEASES_EXCLUSIVE, [turn.node, leader], sentence, cause)

    def _appends_only(self, turn: Turn, watched: ServerState, state: State) -> None:
        """Leader Append-Only, for a server that was already the leader before this turn."""
        last = watched.last_index
        first = state.log.last_index + 1
        for effect in turn.effects:
            if type(effect) is Append and effect.index < first:
                first = effect.index
        if first <= last:
            name = watched.name
            term = state.current_term
            sentence = f"{name} leads term {term}, its log ended at {last}, and it writes or drops the entry {first}."
            self._tell(Rule.LEADER_APPEND_ONLY, [name], sentence)

    # ------------------------------------------------------------ logs

    def _match(self, name: str, state: State, index: int, records: tuple[object, ...]) -> None:
        """Log Matching, for newly added entries."""
        log = state.log
        seen = self._seen
        before = log.term_at(index - 1) if index > log.base_index else -1
        for entry in records:
            assert isinstance(entry, Entry), f"{entry} stands in the log of {name}."
            known = seen.get((index, entry.term))
            if known is None:
                seen[index, entry.term] = (before, entry)
            elif (known[0] != before and before >= 0 and known[0] >= 0) or (
                known[1] is not entry and known[1] != entry
            ):
                self._mismatch(name, index, entry, before, known)
            before = entry.term
            index += 1

    def _mismatch(self, name: str, index: int, entry: Entry, before: int, known: tuple[int, Entry]) -> None:
        others = [server.name for server in self._watched.values() if server.state.log.term_at(index) == entry.term]
        nodes = [name, *(other for other in others if other != name)]
        if known[1] != entry:
            what = f"{format_value(known[1].payload)} in one log and {format_value(entry.payload)} in the other"
        else:
            what = f"after an entry of term {known[0]} in one log and of term {before} in the other"
        self._tell(Rule.LOG_MATCHING, nodes, f"The entry {index} of term {entry.term} is {what} ({name}'s).")

    # ------------------------------------------------------------ what is committed

    def _overwrites(self, watched: ServerState, state: State, first: int) -> None:
        """Committed Is Kept, for a log that is overwritten from `first` on.

        A commit binds only its own term and later ones. A server outside its majority may still follow a deposed
        leader, and give up an entry that it had from a still older one.
        """
        log = state.log
        term = state.current_term
        binding = max(
            (index for commit_term, (index, _) in self._committed_in.items() if commit_term <= term), default=0
        )
        for index in range(max(first, log.first_index), min(watched.last_index, binding) + 1):
            entry = self._committed.get(index)
            if entry is not None and watched.term_at(index) == entry.term != log.term_at(index):
                cause = f"{state.leader or 'a leader'} told it to truncate"
                self._record(self._loss(watched.name, state, index, entry, cause))
                return

    def _came_back(self, name: str) -> None:
        """Committed Is Kept, for a log read from disk. A removed server may return without it, since no quorum depends
        on it any more and it is often wiped before it is added again."""
        index = self._durable.pop(name, 0)
        watched = self._watched.get(name)
        if self._configuration is not None and name not in members(self._configuration):
            return
        entry = self._committed.get(index)
        if watched is None or entry is None or index < watched.state.log.first_index:
            return
        if watched.state.log.term_at(index) != entry.term:
            violation = self._loss(name, watched.state, index, entry, "its disk has lost what it had synced")
            if is_being_removed(self.world, self.service, name):
                self._wiped_early[name] = violation
            else:
                self._record(violation)

    def _follow_removals(self) -> None:
        """Report the losses of the servers whose removal has been given up."""
        for name in [name for name in self._wiped_early if not is_being_removed(self.world, self.service, name)]:
            self._record(self._wiped_early.pop(name))

    def _release_removed(self, configuration: Configuration) -> None:
        """Expect nothing more of the disks of servers that a committed configuration leaves out.

        A majority of its voters has all entries before it, so no committed entry depends on those disks.
        """
        for name in {**self._durable, **self._wiped_early}:
            if name not in members(configuration):
                self._durable.pop(name, None)
                self._wiped_early.pop(name, None)

    @property
    def final_violations(self) -> list[Violation]:
        """The violations if the run ends now: a removal that has not been committed excuses nothing."""
        return [*self.violations, *self._wiped_early.values()]

    def _loss(self, name: str, state: State, index: int, entry: Entry, cause: str) -> Violation:
        term = state.log.term_at(index)
        now = f"has one of term {term} there" if term else f"ends at {state.log.last_index}"
        sentence = f"{name} held the committed entry {index} of term {entry.term}, but its log now {now}."
        return Violation(self.world.now, self.world.turns, Rule.COMMITTED_IS_KEPT, (name,), sentence, cause)

    def _commit(self, watched: ServerState, state: State) -> None:
        """All checks of a commit index that has advanced."""
        name = watched.name
        old = watched.commit_index
        new = state.commit_index
        if new < old:
            self._tell(Rule.COMMIT_INDEX_MONOTONE, [name], f"The commit index of {name} went from {old} back to {new}.")
            return
        log = state.log
        committed = self._committed
        self._check_base(name, state)
        last = new if new < log.last_index else log.last_index
        for index in range(max(old, log.base_index, self._floor - 1) + 1, last + 1):
            entry = log.entries[index - log.base_index - 1]
            first = committed.get(index)
            if first is None:
                committed[index] = entry
            elif first is not entry and first != entry:
                self._differ(name, index, first.term, entry.term)
        # `committed` cannot tell what is new: it lacks entries that were compacted in the turn of their commit.
        if last > self._frontier:
            self._frontier = last
            before = self._configuration
            self._configuration = log.configuration_at(new)
            self._committed_in[state.current_term] = (new, log.term_at(new))
            self._check_durability(watched, state)
            if self._configuration is not before:
                self._release_removed(self._configuration)
            term, leader, _ = self._newest_leader  # A deposed leader may commit after its successor was elected.
            if term > state.current_term and (newer := self._watched[leader].state).role == "leader":
                self._has_all_committed(leader, newer)
            if self._frontier >= self._floor + SWEEP:
                self._forget_compacted()

    def _forget_compacted(self) -> None:
        """Forget the entries that no log has any more, or memory would grow for as long as the world runs."""
        voters = members(self._configuration) if self._configuration is not None else ()
        counted = [server for server in self._watched.values() if server.name in voters] or [*self._watched.values()]
        floor = min(server.state.log.base_index for server in counted)
        if floor > self._floor:
            self._floor = floor
            self._seen = {key: sighting for key, sighting in self._seen.items() if key[0] >= floor}
            self._committed = {index: entry for index, entry in self._committed.items() if index >= floor}
            self._snapshots = {index: snapshot for index, snapshot in self._snapshots.items() if index >= floor}

    def _check_base(self, name: str, state: State) -> None:
        """State Machine Safety for the last entry in the snapshot."""
        log = state.log
        first = self._committed.get(log.base_index)
        if first is not None and first.term != log.base_term:
            self._differ(name, log.base_index, first.term, log.base_term)

    def _differ(self, name: str, index: int, committed: int, term: int) -> None:
        """Report a violation of State Machine Safety."""
        others = [
            server.name
            for server in self._watched.values()
            if server.state.commit_index >= index and server.name != name
        ]
        sentence = (
            f"{name} commits an entry from term {term} at index {index}, "
            f"but the cluster had already committed a different entry there (from term {committed})."
        )
        self._tell(Rule.STATE_MACHINE_SAFETY, [name, *others], sentence)

    def _check_durability(self, watched: ServerState, state: State) -> None:
        """Check that a committed entry is durable on a majority, either of the configuration before this turn or of the
        one after it."""
        log = state.log
        index = state.commit_index
        term = log.term_at(index)
        before = log.configuration_at(max(watched.last_index, log.base_index))
        names = members(before)
        if before is not log.configuration:
            names = tuple(dict.fromkeys(names + members(log.configuration)))
        having = holders(self.world, self.service, names, index, term)
        for name in having:
            self._durable[name] = index
        without = lacking(before, having)
        if without and before != log.configuration:
            without = lacking(log.configuration, having)
        if without:
            what = f"{watched.name} commits the entry {index} of term {term}"
            self._tell(
                Rule.COMMITTED_IS_DURABLE,
                [watched.name, *(name for name in without if name != watched.name)],
                f"{what}, but it is not durable on {', '.join(without)}.",
            )

    def _compare_snapshots(self, name: str, snapshot: Snapshot) -> None:
        """State Machine Safety for the result: the same applied entries must give the same store (paper 7)."""
        index = snapshot.last_included_index
        first = self._snapshots.setdefault(index, snapshot)
        if first is not snapshot and first.contents.store != snapshot.contents.store:
            others = [server.name for server in self._watched.values() if server.state.snapshot_index == index]
            nodes = [name, *(other for other in others if other != name)]
            self._tell(
                Rule.STATE_MACHINE_SAFETY, nodes, f"{name}'s store after entry {index} differs from the others'."
            )
