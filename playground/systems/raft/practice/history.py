"""Five Raft servers on a bench, and a random past of leaders that reach only some of them."""

from collections.abc import Collection, Iterable

from algorithms import kv
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import Configuration, RequestVote, RequestVoteResponse
from algorithms.raft.settings import RaftSettings
from algorithms.raft.state import State
from algorithms.replicated.messages import ClientCommand, ClientRequest
from playground.teaching.practice import Draws, LogPicture, LogRow, MachineHarness, Packet, among

SERVERS = ("n1", "n2", "n3", "n4", "n5")
MAJORITY = 3
PLAIN_RAFT = "Raft as in the paper's Figure 2, with five servers. A log shows the term of each entry."


class History:
    """The servers follow Figure 2 alone, as in an exam. An AppendEntries has at most `max_batch` entries."""

    def __init__(self, draws: Draws, max_batch: int = 4) -> None:
        settings = RaftSettings(
            pre_vote=False, leader_stickiness=False, check_quorum=False, no_op_on_election=False, max_batch=max_batch
        )
        self.bench = MachineHarness(
            {name: RaftMachine(name, Configuration(SERVERS), settings) for name in SERVERS}, draws
        )
        self.draws = draws
        self._commands = 0

    def state(self, name: str) -> State:
        return self.bench.machines[name].state

    def log(self, name: str) -> tuple[int, ...]:
        """The term of each entry."""
        return tuple(entry.term for entry in self.state(name).log.entries)

    def picture(self, remarks: dict[str, str]) -> LogPicture:
        """The logs of the servers that have a remark."""
        return LogPicture("index", 1, tuple(LogRow(name, self.log(name), remark) for name, remark in remarks.items()))

    def others(self, name: str, least: int, most: int) -> list[str]:
        """Some servers other than this one."""
        return self.draws.some(self.draws.between(least, most), (server for server in SERVERS if server != name))

    # ------------------------------------------------------------ steps

    def campaign(self, candidate: str, voters: Collection[str]) -> bool:
        """The candidate times out, and only these servers hear its RequestVote. Returns whether it has won."""
        reaches = among((candidate, *voters))

        def is_of_the_election(packet: Packet) -> bool:
            return reaches(packet) and isinstance(packet.message, RequestVote | RequestVoteResponse)

        self.bench.lose_all()
        self.bench.fire(candidate, "election")
        self.bench.exchange(is_of_the_election)
        return self.state(candidate).role == "leader"

    def not_leading(self, names: Iterable[str] = SERVERS) -> list[str]:
        """The servers that have an election timer."""
        return [name for name in names if self.state(name).role != "leader"]

    def elect(self) -> str:
        """Hold elections until somebody wins. Returns the winner."""
        while True:
            candidate = self.draws.any(self.not_leading())
            if self.campaign(candidate, self.others(candidate, 2, 4)):
                return candidate

    def write(self, leader: str, count: int) -> None:
        """The leader appends so many commands, and its disk stores them."""
        for _ in range(count):
            self._commands += 1
            command = ClientCommand("c1", self._commands, 1, kv.Put("x", self._commands))
            self.bench.request(leader, ClientRequest(command))
        self.bench.exchange(among((leader,)))

    def replicate(self, leader: str, followers: Collection[str]) -> None:
        """These followers get the leader's whole log, unless one of them knows of a newer term."""
        if self.state(leader).role == "leader":
            self.bench.fire(leader, "heartbeat")
            self.bench.exchange(among((leader, *followers)))

    # ------------------------------------------------------------ whole terms

    def begin(self, most_entries: int = 3) -> str:
        """The first leader commits a few entries everywhere, so that no log is empty. Returns that leader."""
        leader = self.elect()
        self.write(leader, self.draws.between(1, most_entries))
        self.replicate(leader, SERVERS)
        self.replicate(leader, SERVERS)  # This round tells the followers what is committed.
        return leader

    def lead_badly(self, leader: str) -> None:
        """The leader appends entries, of which each reaches only some followers, and usually no majority."""
        followers = self.others(leader, 0, 3 if self.draws.sometimes(0.3) else 1)
        for _ in range(self.draws.between(1, 2)):
            if self.state(leader).role == "leader":
                self.write(leader, self.draws.between(1, 2))
                self.replicate(leader, followers)
            followers = followers[: self.draws.between(0, len(followers))]

    def diverge(self, leaders: int, most_entries: int = 3) -> None:
        """A past with so many leaders, which leaves the logs different."""
        first = self.begin(most_entries)
        if leaders > 1 and self.draws.sometimes(0.4):
            self._strand(first)
            leaders -= 1
        else:
            self.lead_badly(first)
        for _ in range(leaders - 1):
            self.lead_badly(self.elect())

    def _strand(self, leader: str) -> None:
        """The leader writes much in a minority, and its successor little. Chance alone seldom brings that about."""
        minority = [leader, *self.others(leader, 0, 1)]
        self.write(leader, self.draws.between(2, 3))
        self.replicate(leader, minority)
        successor, *voters = self.draws.shuffled(name for name in SERVERS if name not in minority)
        self.campaign(successor, voters)
        self.write(successor, 1)
        self.replicate(successor, voters[: self.draws.between(1, 3)])

    @property
    def is_small(self) -> bool:
        """Whether every term and every index has one digit."""
        return all(self.state(name).current_term < 10 and len(self.log(name)) < 10 for name in SERVERS)
