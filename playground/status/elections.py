"""The state of any service in which a quorum elects a leader. The system only describes its servers as `Voter`s."""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Collection, Mapping, Sequence
from functools import cached_property
from typing import Any, ClassVar, NamedTuple

from msgspec.structs import replace

from playground.io import wording
from playground.status.cause_words import in_words
from playground.status.causes import NO_SPACE, Cause, Missing, Reason, missing_among
from playground.status.servers import Servers
from playground.status.state import WHOLE, Leader, ServiceState
from playground.status.unavailability import MissingResource, Unavailability, Work
from playground.status.values import HEADLINE, Health, Offer, Status
from playground.status.words import lasting, they

Quorums = tuple[tuple[tuple[str, ...], int], ...]
"""Groups of servers, each with how many of them are needed. There are two while the members change."""

FOLLOWER = "follower"
ASKING = "asking"
"""Before a campaign, as in a pre-vote."""
CANDIDATE = "candidate"
ELECTED = "elected"
"""After a campaign, while the leader cannot serve yet."""
LEADER = "leader"

FAR_OFF = 60_000_000
"""A timer that is further off (us) was set so by a lesson in which the reader calls the elections."""


class Voter(NamedTuple):
    """One server, in the terms that all elections share."""

    role: str
    term: int
    """The newest that it knows."""
    aim: int
    """The term that it leads or campaigns for."""
    leader: str | None
    votes: int
    """How many it has in its campaign, or had when it won."""
    committed: int
    """A number that grows with what it knows to be committed."""
    to_win: Quorums
    to_commit: Quorums
    learners: tuple[str, ...] = ()
    stored: int | None = None
    """The end of its log, in the units of `committed`; None if that is the same."""
    choice: str | None = None
    """Who has its only vote in `term`, in a system where votes can split."""

    @property
    def voters(self) -> tuple[str, ...]:
        """The servers that count, as far as this one knows."""
        return self.to_win[0][0] if len(self.to_win) == 1 else _names_in(self.to_win)

    @property
    def to_work(self) -> Quorums:
        """What it takes both to win and to commit. Flexible Paxos has two sizes."""
        return max(self.to_win, self.to_commit, key=lambda quorums: [needed for _, needed in quorums])


class _Turnout(NamedTuple):
    """How many servers of one group can work together, out of how many, and how many must."""

    present: int
    total: int
    needed: int


def _names_in(quorums: Quorums) -> tuple[str, ...]:
    return tuple(dict.fromkeys(name for group, _ in quorums for name in group))


def spare(quorums: Quorums, present: Sequence[str]) -> int:
    """How many of `present` could fail and still leave a quorum; negative if they are too few already."""
    return min((sum(name in present for name in group) - needed for group, needed in quorums), default=-1)


class ElectionState(ServiceState):
    """A service is down while no leader reaches a quorum, and degraded while a voter is missing or behind."""

    has_leaders = True
    timer: ClassVar[str] = "election"
    """The timer that starts an election."""
    election_timeout: ClassVar[str] = "election_timeout_shortest"
    """The setting that says how long a server waits for its leader."""
    vote_noun: ClassVar[str] = "vote"
    voters_noun: ClassVar[str] = "voters"
    quorum_noun: ClassVar[str] = "majority"
    outsider: ClassVar[str] = 'has no vote until the command "{command}" adds it'
    """What is said of a server that is no voter."""
    can_add_voters: ClassVar[bool] = True

    @abstractmethod
    def voter(self, machine: Any) -> Voter:
        """A server's part in elections."""

    def _voter_of(self, name: str) -> Voter:
        return self.voter(self.world.machine(name, self.service))

    @cached_property
    def everyone(self) -> dict[str, Voter]:
        """Each of the `members` as a voter. A headless run asks only about leaders, and does without."""
        return {name: self._voter_of(name) for name in self.members}

    def reached(self, name: str) -> list[str]:
        """The voters that this member can talk to."""
        return self.servers.reached(name, self.everyone[name].voters)

    def as_leader(self, name: str) -> Leader:
        """The leadership of `name`. It works if it reaches a quorum of voters that know no newer term."""
        own = self._voter_of(name)
        members = self.members
        loyal = [voter for voter in self.servers.reached(name, own.voters) if (members[voter].term or 0) <= own.aim]
        return Leader(name, own.aim, f"{self.term_noun} {own.aim}", spare(own.to_commit, loyal) >= 0)

    @cached_property
    def eligible(self) -> list[str]:
        """The voters that reach enough others to be elected, and then to commit."""
        voters = (name for name, own in self.everyone.items() if name in own.voters)
        return [name for name in voters if spare(self.everyone[name].to_work, self.reached(name)) >= 0]

    @cached_property
    def quorums(self) -> Quorums:
        """What an election needs, according to the leader or the server that knows most, even if none is up."""
        views = [self._voter_of(self.leader)] if self.leader else self.everyone.values()
        best = sorted(views, key=lambda own: (-own.committed, -(own.stored or 0)))
        return next((own.to_win for own in best if own.to_win), self.timeline.memory or ())

    @property
    def memory(self) -> Quorums:
        return self.quorums

    @property
    def voters(self) -> tuple[str, ...]:
        return _names_in(self.quorums)

    def has_quorum(self, names: Collection[str]) -> bool:
        return spare(self.quorums, [name for name in names if self.servers.runs(name)]) >= 0

    @property
    def why_leaderless(self) -> str:
        missing = self.servers.missing(self.voters)
        for group, needed in self.quorums:
            absent = [f"{name} is {self.servers.trouble(name)}" for name in group if name in missing]
            if len(group) - len(absent) < needed and not self.eligible:
                problems = wording.join_with_and(absent)
                return f"{problems}, but an election needs {needed} of the voters ({', '.join(group)})"
        return ""

    @cached_property
    def behind(self) -> tuple[str, ...]:
        """The voters that the leader reaches, and that lack what was committed a while ago.

        Some follower always lacks the very latest entry, and all learn of a commit only with the next message.
        """
        if not self.leader:
            return ()
        timeline = self.timeline
        goal = min(timeline.progress_before(timeline.slow_threshold).get("", 0), self.everyone[self.leader].committed)
        found = []
        for name in self.reached(self.leader):
            own = self.everyone[name]
            # Having stored the entries is enough, but a voter that was behind must also learn that they are committed.
            has = own.committed if own.stored is None or name in timeline.behind else max(own.stored, own.committed)
            if name != self.leader and has < goal:
                found.append(name)
        return tuple(found)

    @property
    def unsettled(self) -> str:
        if not self.leaders:
            return f"there is no leader: {self.why_leaderless}" if self.why_leaderless else "there is no leader"
        leader = self.leaders[0].node
        is_changing = len(self._voter_of(leader).to_win) > 1
        return f"the leader {leader} has not finished a membership change" if is_changing else ""

    # ------------------------------------------------------------ health

    @property
    def status(self) -> Status:
        if self.lack_of_room:
            health = Health.DEGRADED if self.leader else Health.DOWN  # A leader may still answer reads.
            return Status(health, "disk full", f"{self.lack_of_room}, and too few others can commit.")
        if self.leader:
            return self._led()
        if self.eligible:
            return self._election()
        return Status(Health.DOWN, f"no {self.quorum_noun}", f"{self.missing_quorum}.")

    @property
    def electorate(self) -> Servers:
        """The voters alone, so that one counts as cut off even if it reaches servers that have no vote."""
        return Servers(self.world, self.service, [name for name in self.world.names if name not in self.voters])

    @cached_property
    def lack_of_room(self) -> str:
        """`n1 has a full disk`, if every quorum in reach needs a server that can save neither an entry nor a vote."""
        if not any(node.disk.full for node in self.world.nodes.values()):  # Finding the voters costs far more.
            return ""
        full = self.servers.full(self.voters)
        possible_leaders = [self.leader] if self.leader else self.eligible
        if not full or not possible_leaders:
            return ""
        for name in possible_leaders:
            own = self.everyone[name]
            able = [voter for voter in self.reached(name) if voter not in full]
            if spare(own.to_commit if self.leader else own.to_win, able) >= 0:
                return ""
        return self.servers.full_disks(full)

    @property
    def has_stuck_shards(self) -> bool:
        return bool(self.lack_of_room)

    @classmethod
    def inputs(cls, machine: Any) -> object:
        member = cls.member(machine)
        return member and (member.role, member.term, cls.mark(machine))

    def why_down(self, is_read: bool) -> Mapping[str, Cause]:
        if self.lack_of_room and not (is_read and self.leader):
            full = (Missing(name, NO_SPACE) for name in self.servers.full(self.voters))
            return {WHOLE: Cause(Reason.NO_ROOM, (*full, *self._missing_voters))}
        if self.leader:
            return {}
        if not self.eligible:
            return {WHOLE: replace(self.lack_of_voters, missing=self._missing_voters)}
        old = self.timeline.seat.last
        timeout = self.timeline.timeout(self.election_timeout)
        if old in self.voters and old not in self.eligible:
            missing = missing_among(self.electorate, [old], self.eligible)
            return {WHOLE: Cause(Reason.LEADER_LOST, missing, timeout=timeout)}
        return {WHOLE: Cause(Reason.ELECTION, timeout=timeout)}

    @property
    def _missing_voters(self) -> tuple[Missing, ...]:
        missing = self.electorate.missing(self.voters)
        return missing_among(self.electorate, missing, [name for name in self.voters if name not in missing])

    def unavailability_of(self, work: Work, cause: str) -> Unavailability:
        if self.eligible and not self.lack_of_room:
            return Unavailability(work, MissingResource.NOTHING, cause)
        quorums = (count for own in self.everyone.values() for _, count in own.to_win)
        needed = max(quorums, default=len(self.voters) // 2 + 1)
        return Unavailability(work, MissingResource.MAJORITY, cause, replicas=len(self.voters), needed=needed)

    def _led(self) -> Status:
        """The status while a leader works. Of several troubles, the first one below is told."""
        own = self.everyone[self.leader]
        present = self.reached(self.leader)
        missing = [name for name in own.voters if name not in present]
        if full := self.servers.full_disks(present):
            return Status(Health.DEGRADED, "disk full", f"{self._leads}; {full}.")
        if self.behind:
            return self._repairing(self.behind, "behind", missing)
        if astray := self._not_following(present):
            return self._repairing(astray, "not following", missing)
        if len(own.to_win) > 1:
            health = Health.DEGRADED if missing else Health.OK
            return Status(
                health, "changing members", f"{self._leads} and is changing the membership.", "change of members"
            )
        if missing:
            return self._led_without(missing, present)
        oldest = self.leaders[-1].node
        if oldest != self.leader and self.servers.runs(oldest):
            return Status(Health.DEGRADED, "stale leader", f"{self._leads}; {oldest} still acts as leader.")
        return Status(Health.OK, "healthy", self._healthy_sentence(present), offer=self.vote_offer())

    @property
    def _leads(self) -> str:
        """`n1 leads term 3`."""
        return f"{self.leader} leads {self.term_noun} {self.everyone[self.leader].aim}"

    def _not_following(self, present: Sequence[str]) -> list[str]:
        """The voters among `present` that do not name the leader, although they have had time to hear of it."""
        if self.world.now - self.timeline.seat.since < self.timeline.slow_threshold:
            return []
        followers = (name for name in present if self.everyone[name].role not in (CANDIDATE, LEADER))
        return [name for name in followers if self.everyone[name].leader != self.leader]

    def _repairing(self, names: Sequence[str], trouble: str, missing: Sequence[str]) -> Status:
        """The status while the leader reaches the voters `names`, and has yet to end their `trouble`."""
        clause = f"{they(names, 'is', 'are')} {trouble}"
        headline = clause if len(clause) <= HEADLINE else f"{len(names)} are {trouble}"
        absence = f"; {self.electorate.absence(missing)}" if len(missing) == len(names) == 1 else ""
        return Status(Health.DEGRADED, headline, f"{self._leads}; {clause}{absence}.", "repair")

    def _led_without(self, missing: Sequence[str], present: Sequence[str]) -> Status:
        is_tight = spare(self.everyone[self.leader].to_work, present) <= 0
        headline = f"just enough {self.voters_noun}" if is_tight else self.electorate.short_absence(missing)
        deposed = [old.node for old in self.leaders if old.node in missing and self.servers.runs(old.node)]
        trouble = f"{deposed[0]} still acts as leader" if deposed else self.electorate.absence(missing)
        return Status(Health.DEGRADED, headline, f"{self._leads}; {trouble}.")

    @property
    def outsiders(self) -> list[str]:
        """The servers that take no part, according to the leader."""
        own = self.everyone[self.leader]
        inside = (self.leader, *own.voters, *own.learners)
        return [name for name, member in self.members.items() if name not in inside and member.role != "observing"]

    @property
    def awaiting_vote(self) -> list[str]:
        """The `outsiders` that know that they have no vote, if a command can give them one."""
        if not self.can_add_voters:
            return []
        return [name for name in self.outsiders if name not in self.everyone[name].voters]

    def vote_offer(self) -> Offer | None:
        """The key that gives a vote to the one server that awaits it."""
        match self.outsiders:
            case [name] if name in self.awaiting_vote:
                sentence = f"{self._leads}. To let {name} vote, {{press}}."
                return Offer("voter", sentence, (f"select {name}, {{key}}: give it a vote",))
            case _:
                return None

    def _healthy_sentence(self, present: Sequence[str]) -> str:
        outsiders = self.outsiders
        if outsiders and all(name in self.everyone[name].voters for name in outsiders):  # They are seen to campaign.
            mistaken = they(outsiders, "has no vote, but thinks it does", "have no vote, but think they do")
            return f"{self._leads}; {mistaken}."
        if outsiders:
            return f"{self._leads}; {they(outsiders, self.outsider.format(command='members'), 'have no vote')}."
        if self.servers.are_hindered(present):
            return f"{self._leads}; a link or server fault is active."
        if len(present) > 1:
            return f"{self._leads} and can reach all {len(present)} {self.voters_noun}."
        return f"{self._leads} alone."

    def _election(self) -> Status:
        """The status while no leader works, and one could be elected."""
        due, first = self.servers.first_timer(self.timer, self.eligible)
        if name := self.favourite():
            own = self.everyone[name]
            headline = "election, pre-vote" if own.role == ASKING else f"election, {self.term_noun} {own.aim}"
            return Status(Health.DOWN, headline, self.campaign(name), "election", due=due)
        old = self.timeline.seat.last
        thinks_it_leads = old in self.members and self.members[old].leads
        if thinks_it_leads and first and self.servers.hears(first, old):
            sentence = f"{old} is still leader but has no working {self.quorum_noun}."
            return Status(Health.DOWN, "leader is cut off", sentence, "election")
        is_lost = old in self.voters and old not in self.eligible
        still_leads = is_lost and thinks_it_leads  # The picture shows its crown.
        title = "The leader" if still_leads else "The old leader"
        cause = f"{title} {self.electorate.absence([old])}" if is_lost else "There is no leader"
        left = max(0, due - self.world.now)  # No forecast: a heartbeat that is under way may refill the timer.
        wait = f"; {first} times out in {lasting(left)}" if first and left <= FAR_OFF else ""
        headline = f"leader is {self.servers.trouble(old)}" if still_leads else "no leader"
        return Status(Health.DOWN, headline, f"{cause}{wait}.", "election", due=due)

    def favourite(self) -> str:
        """The candidate that is furthest in its campaign; empty if there is none."""
        stages = (ASKING, CANDIDATE, ELECTED)
        ranks = {
            name: (stages.index(own.role), own.aim, own.votes)
            for name, own in self.everyone.items()
            if own.role in stages and name in self.eligible and (own.votes or own.role != CANDIDATE or own.choice)
        }
        return max(ranks, key=ranks.__getitem__, default="")

    def is_split(self, term: int, name: str) -> bool:
        """Whether the voters that `name` reaches have divided this term's votes so that no candidate can win.

        `name` may have just gone on to the next term. If another has voted for it, it had voted for itself too.
        """
        everyone = self.everyone
        choices = {
            voter: everyone[voter].choice if everyone[voter].term == term else None for voter in self.reached(name)
        }
        if name in choices.values():
            choices[name] = name
        rivals = [voter for voter in choices if voter in choices.values()]
        # At best, a rival gets the votes that it has and all those that are still open.
        best_cases = ([voter for voter, choice in choices.items() if choice in (rival, None)] for rival in rivals)
        return len(rivals) > 1 and all(spare(everyone[name].to_win, votes) < 0 for votes in best_cases)

    def campaign(self, name: str) -> str:
        """A sentence on how far this candidate has come."""
        own = self.everyone[name]
        if own.role == ASKING:
            return f"{name} is checking whether it could win an election (pre-vote)."
        if own.role == ELECTED:
            return f"{name} has been elected and is syncing its followers."
        if len(own.to_win) > 1:
            return f"{name} needs a {self.quorum_noun} of both the old and the new {self.voters_noun}."
        lacks = own.to_win[0][1] - own.votes
        if lacks <= 0:
            return f"{name} has enough {self.vote_noun}s to lead."
        needs = f"{name} needs {'one' if lacks == 1 else lacks} more {self.vote_noun}{'s' if lacks > 1 else ''}"
        rivals = [
            other
            for other, voter in self.everyone.items()
            if other != name and (voter.role, voter.aim) == (CANDIDATE, own.aim) and voter.votes
        ]
        return f"{needs}, and {they(rivals, 'is', 'are', 3)} competing with it." if rivals else f"{needs}."

    @property
    def missing_quorum(self) -> str:
        """Why nobody is eligible, as a sentence without its full stop."""
        clause = in_words(self.lack_of_voters)
        return clause[0].upper() + clause[1:]

    @property
    def lack_of_voters(self) -> Cause:
        """The count behind the `missing_quorum`."""
        if not any(map(self.servers.runs, self.members)):
            return Cause(Reason.NO_SERVER, subject="server")
        quorums = next((own.to_work for own in self.everyone.values() if own.to_win == self.quorums), self.quorums)
        counts = [
            _Turnout(len(group) - len(self.servers.missing(group)), len(group), needed) for group, needed in quorums
        ]
        worst = min(counts, key=lambda turnout: turnout.present - turnout.needed, default=_Turnout(0, 0, 1))
        count, total, needed = worst
        which = ""
        if len(counts) > 1:  # The members are changing, and the new ones come first.
            which = "new " if counts[0] == worst else "old "
        if count >= needed:  # Servers disagree on the members, or the old ones are cut off from the new.
            return Cause(Reason.MEMBERS_DIFFER, subject=self.voters_noun)
        if not count:
            return Cause(Reason.NO_SERVER, subject=which + self.voters_noun.removesuffix("s"))
        return Cause(Reason.NO_MAJORITY, present=count, total=total, needed=needed, subject=which + self.voters_noun)
