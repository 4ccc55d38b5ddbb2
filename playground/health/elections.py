"""The base class for the state of a service in which a quorum elects a leader, such as Raft, Multi-Paxos or Zab.

A system subclasses `ElectionState` and implements `voter`, which describes one server as a `Voter`. From those
descriptions and the state of the network, this module derives who leads, who could be elected, why the service is
down, and the `Status` that the dashboard shows.

One server *reaches* another if both are running and messages pass in both directions. A leader *works* if it reaches a
quorum. *Term* also stands for a ballot or an epoch. A *voter* counts in quorums, a *learner* replicates the log without
a vote, and an *outsider* is a server that is neither. A *clause* is a piece of a sentence, which the caller completes.
Times are simulated microseconds.
"""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Collection, Mapping, Sequence
from functools import cached_property
from typing import Any, ClassVar, NamedTuple

from msgspec.structs import replace

from algorithms.machine import Record
from playground.health.cause_words import in_words
from playground.health.causes import HIGHER_TERM, NO_SPACE, REMOVED, Cause, Missing, Reason, missing_among
from playground.health.member_changes import ChangeStage, ChangeStatus
from playground.health.servers import Servers
from playground.health.state import WHOLE, Leader, ServiceState
from playground.health.unavailability import MissingResource, Unavailability, Work
from playground.health.values import HEADLINE, Health, Offer, Status
from playground.model import names_in, nodes_of, verb_of
from playground.text import join_with_and, lasting, they

Quorums = tuple[tuple[tuple[str, ...], int], ...]
"""Groups of servers, each with the number of votes required from it, as in `((("n1", "n2", "n3"), 2),)`.

During a joint membership change there are two groups, the new one first, and both must reach their number.
"""

# The values of `Voter.role`.
FOLLOWER = "follower"
ASKING = "asking"
"""The server is checking whether it could win, as in a pre-vote."""
CANDIDATE = "candidate"
ELECTED = "elected"
"""The server has won the election, but cannot serve requests yet."""
LEADER = "leader"

MAX_SHOWN_COUNTDOWN = 60_000_000
"""The longest election countdown that is shown (us). Lessons set longer timers so that the user starts elections."""


class Voter(NamedTuple):
    """One server's election state, in a form that is common to all algorithms."""

    role: str
    term: int
    """The newest term that the server knows."""
    aim: int
    """The term that the server leads or campaigns for."""
    leader: str | None
    """The leader that the server recognizes, if any."""
    votes: int
    """The number of votes that the server has collected in its campaign, or had when it won."""
    committed: int
    """The server's commit index, or another number that grows as it learns of commits."""
    to_win: Quorums
    """The quorums required to win an election, according to this server."""
    to_commit: Quorums
    """The quorums required to commit an entry, according to this server."""
    learners: tuple[str, ...] = ()
    stored: int | None = None
    """The end of the server's log, in the units of `committed`; None if the two are the same."""
    choice: str | None = None
    """The candidate that the server voted for in `term`, in a system where votes can split."""

    @property
    def voters(self) -> tuple[str, ...]:
        """The servers that have a vote, according to this server."""
        if len(self.to_win) == 1:
            group, _ = self.to_win[0]
            return group
        return _names_in(self.to_win)

    @property
    def to_work(self) -> Quorums:
        """Whichever of `to_win` and `to_commit` requires more votes. They can differ in Flexible Paxos."""
        return max(self.to_win, self.to_commit, key=lambda quorums: [needed for _, needed in quorums])


class _Turnout(NamedTuple):
    """The number of available servers in one quorum group, the group's size, and the number required."""

    present: int
    total: int
    needed: int


_NO_TURNOUT = _Turnout(present=0, total=0, needed=1)
"""Takes the place of a group if no quorum is known."""


def _names_in(quorums: Quorums) -> tuple[str, ...]:
    """Return the servers of all groups, in order and without duplicates."""
    names: list[str] = []
    for group, _ in quorums:
        names += group
    return tuple(dict.fromkeys(names))


def quorum_margin(quorums: Quorums, present: Sequence[str]) -> int:
    """Return how many of the `present` servers could fail without losing the quorum; negative if it is lost."""
    margins = []
    for group, needed in quorums:
        available = len(set(group).intersection(present))
        margins.append(available - needed)
    return min(margins, default=-1)


class ElectionState(ServiceState):
    """The state at one moment of a service with an elected leader.

    The service is down while no leader reaches a quorum, and degraded while a voter is missing or lagging. Subclasses
    implement `voter`, and set the class variables to their algorithm's names.

    Values are cached, so a state is valid only until the simulation advances. It inherits these attributes:

    - `members`: the servers that are running or paused, by name.
    - `leaders`: all servers that believe they lead, newest first. `leader` names the newest that works, or is empty.
    - `servers`: which nodes really run and reach each other, with clauses about those that do not.
    - `timeline`: the history. Its `seat.last` is the latest leader that worked, and `seat.since` is when `leader` last
      changed. Its `slow_threshold` is the time after which a request counts as slow.
    """

    has_leaders = True
    timer: ClassVar[str] = "election"
    """The name of the timer that starts an election."""
    election_timeout: ClassVar[str] = "election_timeout_shortest"
    """The name of the setting for how long a server waits for its leader."""
    vote_noun: ClassVar[str] = "vote"
    voters_noun: ClassVar[str] = "voters"
    quorum_noun: ClassVar[str] = "majority"
    outsider: ClassVar[str] = 'has no vote until the command "{command}" adds it'
    """The text that follows the name of a server that has no vote."""
    can_add_voters: ClassVar[bool] = True
    """Whether a command can give a server a vote."""
    has_forced_recovery: ClassVar[bool] = False
    """Whether `members --force` can recover from a lost quorum."""

    @abstractmethod
    def voter(self, machine: Any) -> Voter:
        """Return the election state of a server's machine."""

    def _voter_of(self, name: str) -> Voter:
        return self.voter(self.world.machine(name, self.service))

    @cached_property
    def everyone(self) -> dict[str, Voter]:
        """The election state of each of the `members`, by name. Code that needs only the leaders avoids building it."""
        return {name: self._voter_of(name) for name in self.members}

    def reached(self, name: str) -> list[str]:
        """Return the voters that the server `name` reaches, including itself if it is one."""
        return self.servers.reached(name, self.everyone[name].voters)

    def as_leader(self, name: str) -> Leader:
        """Describe `name` as a `Leader`, which works if it reaches a quorum of voters that know no newer term."""
        leader = self._voter_of(name)
        members = self.members
        reachable = self.servers.reached(name, leader.voters)
        supporters = [voter for voter in reachable if (members[voter].term or 0) <= leader.aim]
        works = quorum_margin(leader.to_commit, supporters) >= 0
        return Leader(name, leader.aim, f"{self.term_noun} {leader.aim}", works)

    @cached_property
    def eligible(self) -> list[str]:
        """The voters that reach enough others to be elected, and then to commit."""
        candidates = [name for name, server in self.everyone.items() if name in server.voters]
        with_quorum = [it for it in candidates if quorum_margin(self.everyone[it].to_work, self.reached(it)) >= 0]
        return [name for name in with_quorum if not self._has_missed_its_removal(name)]

    def _has_missed_its_removal(self, name: str) -> bool:
        """Return whether a server counts itself as a voter only because its log is stale, so that none votes for it."""
        newest = self._most_committed
        return name not in newest.voters and (self.everyone[name].stored or 0) < newest.committed

    @cached_property
    def _most_committed(self) -> Voter:
        return max(self.everyone.values(), key=lambda server: server.committed)

    @cached_property
    def quorums(self) -> Quorums:
        """The quorums required to win an election, according to the leader or else the most up-to-date server.

        If all servers are down, these are the last quorums that the timeline recorded.
        """
        servers = [self._voter_of(self.leader)] if self.leader else self.everyone.values()
        newest_first = sorted(servers, key=lambda server: (-server.committed, -(server.stored or 0)))
        for server in newest_first:
            if server.to_win:
                return server.to_win
        return self.timeline.memory or ()

    @property
    def memory(self) -> Quorums:
        """The quorums, which the timeline keeps for times when no server is up."""
        return self.quorums

    @property
    def voters(self) -> tuple[str, ...]:
        """The servers in any group of the `quorums`, including those that are down."""
        return _names_in(self.quorums)

    def change_status(self, request: Record) -> ChangeStatus | None:
        """Return whether the voters or the leader are as requested. Without a leader, no configuration is certain."""
        if not self.leader:
            return None
        named = set(names_in(nodes_of(request)))
        voters = set(self.voters)
        is_done_by_verb = {
            "members": named == voters,
            "add node": named <= voters,
            "remove node": named.isdisjoint(voters),
            "transfer": self.leader in named,
        }
        is_done = is_done_by_verb.get(verb_of(request))
        if is_done is None:
            return None
        return ChangeStatus(ChangeStage.DONE if is_done else ChangeStage.ABSENT)

    def has_quorum(self, names: Collection[str]) -> bool:
        """Return whether the running servers among `names` are enough to win an election, ignoring cut links."""
        return quorum_margin(self.quorums, [name for name in names if self.servers.runs(name)]) >= 0

    @property
    def why_leaderless(self) -> str:
        """A clause naming the missing voters that prevent an election; empty if none do."""
        missing = self.servers.missing(self.voters)
        for group, needed in self.quorums:
            absent = [f"{name} is {self.servers.trouble(name)}" for name in group if name in missing]
            if len(group) - len(absent) < needed and not self.eligible:
                problems = join_with_and(absent)
                return f"{problems}, but an election needs {needed} of the voters ({', '.join(group)})"
        return ""

    @cached_property
    def behind(self) -> tuple[str, ...]:
        """The reachable voters that are missing entries committed at least `slow_threshold` ago.

        Newer entries are ignored, because followers learn of a commit only with the leader's next message.
        """
        if not self.leader:
            return ()
        timeline = self.timeline
        committed_earlier = timeline.progress_before(timeline.slow_threshold).get(WHOLE, 0)
        expected = min(committed_earlier, self.everyone[self.leader].committed)

        lagging = []
        for name in self.reached(self.leader):
            server = self.everyone[name]
            progress = server.committed
            # Having stored the entries is enough, but a voter that was behind must also learn that they are committed.
            if server.stored is not None and name not in timeline.behind:
                progress = max(server.stored, server.committed)
            if name != self.leader and progress < expected:
                lagging.append(name)
        return tuple(lagging)

    @property
    def unsettled(self) -> str:
        """A clause about a missing leader or an unfinished membership change; empty if there is neither."""
        if not self.leaders:
            return f"there is no leader: {self.why_leaderless}" if self.why_leaderless else "there is no leader"
        leader = self.leaders[0].node
        is_changing = len(self._voter_of(leader).to_win) > 1
        return f"the leader {leader} has not finished a membership change" if is_changing else ""

    # ------------------------------------------------------------ health

    @property
    def status(self) -> Status:
        """The health of the service, with a headline and a sentence that explain it."""
        if self.full_disk_clause:
            health = Health.DEGRADED if self.leader else Health.DOWN  # A leader may still serve reads.
            return Status(health, "disk full", f"{self.full_disk_clause}, and too few others can commit.")
        if self.leader:
            return self._status_with_leader()
        if self.eligible:
            return self._election_status()
        return Status(Health.DOWN, f"no {self.quorum_noun}", f"{self.missing_quorum}.")

    @property
    def electorate(self) -> Servers:
        """The voters as `Servers`, so that a voter counts as isolated even if it reaches servers that have no vote."""
        return Servers(self.world, self.service, [name for name in self.world.names if name not in self.voters])

    @cached_property
    def full_disk_clause(self) -> str:
        """A clause such as `n1 has a full disk` if full disks prevent a quorum; otherwise empty.

        A server with a full disk can save neither an entry nor a vote.
        """
        if not any(node.disk.full for node in self.world.nodes.values()):  # Finding the voters costs far more.
            return ""
        full = self.servers.full(self.voters)
        possible_leaders = [self.leader] if self.leader else self.eligible
        if not full or not possible_leaders:
            return ""

        for name in possible_leaders:
            server = self.everyone[name]
            quorums = server.to_commit if self.leader else server.to_win
            writable = [voter for voter in self.reached(name) if voter not in full]
            if quorum_margin(quorums, writable) >= 0:
                return ""
        return self.servers.full_disks(full)

    @property
    def has_stuck_shards(self) -> bool:
        return bool(self.full_disk_clause)

    @classmethod
    def inputs(cls, machine: Any) -> object:
        """Return the cache key for `why_down`; None for a machine that is not a server.

        The key has the server's role, its term, and its `mark`, which changes whenever leadership can have changed.
        """
        member = cls.member(machine)
        if member is None:
            return None
        return member.role, member.term, cls.mark(machine)

    def why_down(self, is_read: bool) -> Mapping[str, Cause]:
        """Return why the service cannot serve reads (or writes); empty if it can.

        The service is not sharded, so the only key is `WHOLE`, which stands for all of its data.
        """
        if self.full_disk_clause and not (is_read and self.leader):
            full = (Missing(name, NO_SPACE) for name in self.servers.full(self.voters))
            return {WHOLE: Cause(Reason.NO_ROOM, (*full, *self._missing_voters))}
        if self.leader:
            return {}
        if not self.eligible:
            return {WHOLE: replace(self.lack_of_voters, missing=self._missing_voters)}

        old_leader = self.timeline.seat.last
        timeout = self.timeline.timeout(self.election_timeout)
        if old_leader in self.voters and old_leader not in self.eligible:
            missing = missing_among(self.electorate, [old_leader], self.eligible)
            return {WHOLE: Cause(Reason.LEADER_LOST, missing, timeout=timeout)}
        if old_leader and old_leader not in self.voters:
            return {WHOLE: Cause(Reason.LEADER_LOST, (Missing(old_leader, REMOVED),), timeout=timeout)}
        if old_leader and self.disruptor:
            return {WHOLE: Cause(Reason.LEADER_DEPOSED, (Missing(self.disruptor, HIGHER_TERM),), subject=old_leader)}
        return {WHOLE: Cause(Reason.ELECTION, timeout=timeout)}

    @property
    def survivors(self) -> tuple[str, ...]:
        if not self.has_forced_recovery or self.leader or self.eligible:
            return ()
        missing = self.electorate.missing(self.voters)
        return tuple(name for name in self.voters if name not in missing)

    @property
    def _missing_voters(self) -> tuple[Missing, ...]:
        """The voters that are not running or are partitioned from the best-connected voter, each with the reason."""
        missing = self.electorate.missing(self.voters)
        present = [name for name in self.voters if name not in missing]
        return missing_among(self.electorate, missing, present)

    def unavailability_of(self, work: Work, cause: str) -> Unavailability:
        """Describe an outage and what it is missing: a majority, or `NOTHING` if an election can end it."""
        if self.eligible and not self.full_disk_clause:
            return Unavailability(work, MissingResource.NOTHING, cause)

        quorum_sizes: list[int] = []
        for server in self.everyone.values():
            quorum_sizes += [size for _, size in server.to_win]
        needed = max(quorum_sizes, default=len(self.voters) // 2 + 1)
        return Unavailability(work, MissingResource.MAJORITY, cause, replicas=len(self.voters), needed=needed)

    # ------------------------------------------------------------ while a leader works

    def _status_with_leader(self) -> Status:
        """Return the status while a leader works. Of several problems, only the first one below is reported."""
        leader = self.everyone[self.leader]
        present = self.reached(self.leader)
        missing = [name for name in leader.voters if name not in present]

        if full := self.servers.full_disks(present):
            return Status(Health.DEGRADED, "disk full", f"{self._leader_clause}; {full}.")
        if self.behind:
            return self._repair_status(self.behind, "behind", missing)
        if not_following := self._not_following(present):
            return self._repair_status(not_following, "not following", missing)
        if len(leader.to_win) > 1:
            health = Health.DEGRADED if missing else Health.OK
            sentence = f"{self._leader_clause} and is changing the membership."
            return Status(health, "changing members", sentence, episode="change of members")
        if missing:
            return self._status_with_missing_voters(missing, present)

        oldest = self.leaders[-1].node
        if oldest != self.leader and self.servers.runs(oldest):
            return Status(Health.DEGRADED, "stale leader", f"{self._leader_clause}; {oldest} still acts as leader.")
        return Status(Health.OK, "healthy", self._healthy_sentence(present), offer=self.vote_offer())

    @property
    def _leader_clause(self) -> str:
        """The start of most status sentences, such as `n1 leads term 3`."""
        return f"{self.leader} leads {self.term_noun} {self.everyone[self.leader].aim}"

    def _not_following(self, present: Sequence[str]) -> list[str]:
        """Return the `present` voters that do not recognize the leader, although they have had time to learn of it."""
        if self.world.now - self.timeline.seat.since < self.timeline.slow_threshold:
            return []
        followers = (name for name in present if self.everyone[name].role not in (CANDIDATE, LEADER))
        return [name for name in followers if self.everyone[name].leader != self.leader]

    def _repair_status(self, names: Sequence[str], problem: str, missing: Sequence[str]) -> Status:
        """Return the status while the reachable voters `names` have a `problem`, such as "behind"."""
        clause = f"{they(names, 'is', 'are')} {problem}"
        fits_headline = len(clause) <= HEADLINE
        headline = clause if fits_headline else f"{len(names)} are {problem}"
        sentence = f"{self._leader_clause}; {clause}"
        if len(missing) == len(names) == 1:
            sentence += f"; {self.electorate.absence(missing)}"
        return Status(Health.DEGRADED, headline, f"{sentence}.", episode="repair")

    def _status_with_missing_voters(self, missing: Sequence[str], present: Sequence[str]) -> Status:
        """Return the status while the leader reaches a quorum, but not the `missing` voters."""
        has_no_margin = quorum_margin(self.everyone[self.leader].to_work, present) <= 0
        headline = f"just enough {self.voters_noun}" if has_no_margin else self.electorate.short_absence(missing)
        deposed = [leader.node for leader in self.leaders if leader.node in missing and self.servers.runs(leader.node)]
        problem = f"{deposed[0]} still acts as leader" if deposed else self.electorate.absence(missing)
        return Status(Health.DEGRADED, headline, f"{self._leader_clause}; {problem}.")

    @property
    def outsiders(self) -> list[str]:
        """The servers that are not voters, learners or observers, according to the leader. Requires a `leader`."""
        leader = self.everyone[self.leader]
        included = (self.leader, *leader.voters, *leader.learners)
        return [name for name, member in self.members.items() if name not in included and member.role != "observing"]

    @property
    def awaiting_vote(self) -> list[str]:
        """The `outsiders` that know that they have no vote, if a command can give them one."""
        if not self.can_add_voters:
            return []
        return [name for name in self.outsiders if name not in self.everyone[name].voters]

    def vote_offer(self) -> Offer | None:
        """Return a prompt for the key that makes the only outsider a voter; None unless that server awaits a vote.

        The dashboard fills the placeholders `{press}` and `{key}` with the key's name. Requires a `leader`.
        """
        match self.outsiders:
            case [name] if name in self.awaiting_vote:
                sentence = f"{self._leader_clause}. To let {name} vote, {{press}}."
                return Offer(action="voter", sentence=sentence, shorter=(f"select {name}, {{key}}: give it a vote",))
            case _:
                return None

    def _healthy_sentence(self, present: Sequence[str]) -> str:
        """Return the status sentence of a healthy service whose leader reaches the `present` voters."""
        outsiders = self.outsiders
        # Outsiders that consider themselves voters start campaigns, which the user can see.
        if outsiders and all(name in self.everyone[name].voters for name in outsiders):
            clause = they(outsiders, "has no vote, but thinks it does", "have no vote, but think they do")
            return f"{self._leader_clause}; {clause}."
        if outsiders:
            clause = they(outsiders, self.outsider.format(command="members"), "have no vote")
            return f"{self._leader_clause}; {clause}."
        if self.servers.are_hindered(present):
            return f"{self._leader_clause}; a link or server fault is active."
        if len(present) > 1:
            return f"{self._leader_clause} and can reach all {len(present)} {self.voters_noun}."
        return f"{self._leader_clause} alone."

    # ------------------------------------------------------------ while no leader works

    def _election_status(self) -> Status:
        """Return the status while no leader works, but one could be elected."""
        due, first_to_expire = self.servers.first_timer(self.timer, self.eligible)
        if name := self.leading_candidate():
            candidate = self.everyone[name]
            stage = "pre-vote" if candidate.role == ASKING else f"{self.term_noun} {candidate.aim}"
            return Status(Health.DOWN, f"election, {stage}", self.campaign(name), episode="election", due=due)

        old_leader = self.timeline.seat.last
        acts_as_leader = old_leader in self.members and self.members[old_leader].leads
        if acts_as_leader and first_to_expire and self.servers.hears(first_to_expire, old_leader):
            sentence = f"{old_leader} is still leader but has no working {self.quorum_noun}."
            return Status(Health.DOWN, "leader is cut off", sentence, episode="election")

        is_lost = old_leader in self.voters and old_leader not in self.eligible
        headline = "no leader"
        if is_lost and acts_as_leader:  # The diagram still marks it as the leader, so the text does too.
            headline = f"leader is {self.servers.trouble(old_leader)}"
            sentence = f"The leader {self.electorate.absence([old_leader])}"
        elif is_lost:
            sentence = f"The old leader {self.electorate.absence([old_leader])}"
        else:
            sentence = "There is no leader"

        # This is the timer's reading and not a forecast: a heartbeat in flight may still reset the timer.
        remaining = max(0, due - self.world.now)
        if first_to_expire and remaining <= MAX_SHOWN_COUNTDOWN:
            sentence += f"; {first_to_expire} times out in {lasting(remaining)}"
        return Status(Health.DOWN, headline, f"{sentence}.", episode="election", due=due)

    def leading_candidate(self) -> str:
        """Return the eligible candidate that is furthest in its campaign; empty if there is none."""
        stages = (ASKING, CANDIDATE, ELECTED)
        ranks = {}
        for name, server in self.everyone.items():
            if server.role not in stages or name not in self.eligible:
                continue
            has_no_support = not server.votes and not server.choice
            if server.role == CANDIDATE and has_no_support:
                continue
            # A later stage ranks higher, then a newer term, and then more votes.
            ranks[name] = (stages.index(server.role), server.aim, server.votes)
        return max(ranks, key=ranks.__getitem__, default="")

    def is_split(self, term: int, name: str) -> bool:
        """Return whether the voters that `name` reaches have split their votes in `term` so that no one can win."""
        choices = {}  # None for a voter that has no recorded vote in `term`, and so counts for every candidate.
        for voter in self.reached(name):
            server = self.everyone[voter]
            choices[voter] = server.choice if server.term == term else None
        # `name` may have moved on to the next term. If another server voted for it, it had also voted for itself.
        if name in choices.values():
            choices[name] = name

        candidates = [voter for voter in choices if voter in choices.values()]
        if len(candidates) <= 1:
            return False
        for candidate in candidates:
            possible_votes = [voter for voter, choice in choices.items() if choice in (candidate, None)]
            if quorum_margin(self.everyone[name].to_win, possible_votes) >= 0:
                return False
        return True

    def has_split_vote(self, candidate: str, term: int) -> bool:
        return candidate in self.eligible and self.is_split(term, candidate)

    def campaign(self, name: str) -> str:
        """Return a sentence about the progress of this candidate's campaign."""
        candidate = self.everyone[name]
        if candidate.role == ASKING:
            return f"{name} is checking whether it could win an election (pre-vote)."
        if candidate.role == ELECTED:
            return f"{name} has been elected and is syncing its followers."
        if len(candidate.to_win) > 1:
            return f"{name} needs a {self.quorum_noun} of both the old and the new {self.voters_noun}."

        _, quorum_size = candidate.to_win[0]
        missing_votes = quorum_size - candidate.votes
        if missing_votes <= 0:
            return f"{name} has enough {self.vote_noun}s to lead."
        if missing_votes == 1:
            sentence = f"{name} needs one more {self.vote_noun}"
        else:
            sentence = f"{name} needs {missing_votes} more {self.vote_noun}s"

        rivals = [
            other
            for other, server in self.everyone.items()
            if other != name and server.role == CANDIDATE and server.aim == candidate.aim and server.votes
        ]
        if rivals:
            sentence += f", and {they(rivals, 'is', 'are', most=3)} competing with it"
        return f"{sentence}."

    @property
    def missing_quorum(self) -> str:
        """Why no server can be elected, as a sentence without its full stop."""
        clause = in_words(self.lack_of_voters)
        return clause[0].upper() + clause[1:]

    @property
    def lack_of_voters(self) -> Cause:
        """Why no server can be elected, with the counts of the group that is furthest from its quorum."""
        if not any(map(self.servers.runs, self.members)):
            return Cause(Reason.NO_SERVER, subject="server")

        # `self.quorums` covers only elections. A server that agrees with it also knows the quorum for commits.
        up_to_date = (server for server in self.everyone.values() if server.to_win == self.quorums)
        reference = next(up_to_date, None)
        quorums = self.quorums if reference is None else reference.to_work
        turnouts = []
        for group, needed in quorums:
            present = len(group) - len(self.servers.missing(group))
            turnouts.append(_Turnout(present, len(group), needed))

        worst = min(turnouts, key=lambda turnout: turnout.present - turnout.needed, default=_NO_TURNOUT)
        if worst.present >= worst.needed:  # Servers disagree on the members, or old and new are partitioned.
            return Cause(Reason.MEMBERS_DIFFER, subject=self.voters_noun)

        prefix = ""
        if len(turnouts) > 1:  # During a membership change, the new group is listed first.
            prefix = "new " if turnouts[0] == worst else "old "
        subject = prefix + self.voters_noun
        if not worst.present:
            return Cause(Reason.NO_SERVER, subject=subject.removesuffix("s"))
        return Cause(Reason.NO_MAJORITY, present=worst.present, total=worst.total, needed=worst.needed, subject=subject)
