"""Two configurations less than alpha slots apart. No leader proposes that, but one may adopt them from two ballots."""

from __future__ import annotations

from helpers.paxos.server_talk import FIVE, answers, fire, get, hear, put, sends, server

from algorithms.machine import Effect, Record
from algorithms.paxos.messages import Accept, CatchUp, Configuration, PrePromise
from algorithms.replicated.messages import ChangeConfiguration, ClientResponse

NEW = ("n1", "n4", "n5")
HEARTBEAT = 50_000


class Cluster:
    """Five servers with empty disks. A message is on its way until it is delivered or lost."""

    def __init__(self) -> None:
        self.machines = {
            name: server(name=name, acceptors=FIVE, alpha=4, reads="lease", pre_prepare=True) for name in FIVE
        }
        self.now = 0
        self.packets: list[tuple[str, str, Record]] = []
        self.answers: list[ClientResponse] = []

    def fire(self, name: str, timer: str) -> None:
        self._send(name, fire(self.machines[name], timer, self.now))

    def hear(self, name: str, source: str, message: Record) -> None:
        self._send(name, hear(self.machines[name], source, message, self.now))

    def _send(self, name: str, effects: list[Effect]) -> None:
        self.packets += [(name, target, message) for target, message in sends(effects)]
        self.answers += answers(effects)

    def deliver(self, *names: str, but: tuple[type, ...] = ()) -> None:
        """Deliver the messages among these servers, and those that result, except for the types in `but`."""
        while due := [each for each in self.packets if {*each[:2]} <= {*names} and not isinstance(each[2], but)]:
            source, target, message = due[0]
            self.packets.remove(due[0])
            self.hear(target, source, message)

    def elect(self, name: str, *others: str) -> None:
        """What is on its way is lost, a leader that hears nothing steps down, and these elect `name`."""
        for _ in range(2):
            self.now += 6 * HEARTBEAT
            for each in FIVE:
                self.fire(each, "check_quorum")
        self.packets.clear()
        self.fire(name, "election")
        self.deliver(name, *others, but=(Accept,))
        assert self.machines[name].state.role == "leader"


def adopted_twice() -> Cluster:
    """n2 and n3 propose the same change in slots 3 and 1, and no other server accepts it. Then n1 adopts both."""
    cluster = Cluster()
    cluster.elect("n2", "n3", "n4", "n5")
    cluster.hear("n2", "c1", put("lost"))
    cluster.hear("n2", "c2", put("old", "c2.1"))
    cluster.hear("n2", "c3", ChangeConfiguration(1, NEW, "c3.1"))
    cluster.deliver("n2", "n4", "n5", but=(Accept,))
    cluster.elect("n3", "n4", "n5")
    cluster.hear("n3", "c3", ChangeConfiguration(1, NEW, "c3.1"))
    cluster.deliver("n3", "n4", "n5", but=(Accept,))
    cluster.elect("n1", *FIVE)
    return cluster


def test_a_lease_ends_when_the_first_of_two_configurations_takes_effect() -> None:
    cluster = adopted_twice()
    old, new = cluster.machines["n1"].state, cluster.machines["n4"].state
    assert [slot for slot, each in old.accepted.items() if each.value == Configuration(NEW)] == [1, 3]

    # n2 and n3 accept slots 1 to 3. The no-ops after them are delayed, and n4 and n5 get no values at all.
    for source, target, message in [each for each in cluster.packets if each[1] in ("n2", "n3")]:
        cluster.packets.remove((source, target, message))
        cluster.hear(target, source, message)
    cluster.deliver("n1", "n2", "n3", but=(Accept,))
    cluster.packets = [each for each in cluster.packets if each[1] not in ("n4", "n5")]
    assert old.commit_index == 3

    # n4 asks for what it has missed. The question is delayed, and from then on only n2 and n3 renew the lease.
    for names in 2 * [FIVE] + 4 * [("n1", "n2", "n3")]:
        cluster.now += HEARTBEAT
        cluster.fire("n1", "heartbeat")
        cluster.deliver(*names, but=(Accept, CatchUp))
    cluster.packets = [each for each in cluster.packets if each[1] not in ("n4", "n5")]
    cluster.deliver("n1", "n2", "n3")
    assert old.commit_index == 4, "n2 and n3 count no more, and the second configuration does not count yet"

    # n4 learns that, so n5 is enough to elect it.
    cluster.fire("n4", "election")
    cluster.deliver("n4", "n5", but=(PrePromise,))
    question = next(message for source, _, message in cluster.packets if source == "n4" and type(message) is CatchUp)
    cluster.packets = [each for each in cluster.packets if each[0] == "n5" and each[1] == "n4"]
    cluster.hear("n1", "n4", question)
    cluster.deliver("n1", "n4")
    cluster.deliver("n4", "n5")
    assert new.role == "leader"

    cluster.answers.clear()
    cluster.hear("n4", "c4", put("new", "c4.1"))
    cluster.now += HEARTBEAT
    cluster.fire("n4", "heartbeat")
    cluster.deliver("n4", "n5")
    assert [each.status for each in cluster.answers] == ["ok"]
    cluster.hear("n1", "c9", get())
    assert cluster.answers[1:] == [], "n1 still has the old value"
