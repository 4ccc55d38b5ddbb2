"""What is true of one service, from its machines, disks and links alone.

It must not use `playground.health`, a system's state or a tracer, whose sentences it serves to check.
"""

from collections import Counter, defaultdict

from algorithms.broker.commands import OffsetsCommitted, Produced
from algorithms.broker.topics import INTERNAL
from algorithms.machine import Answer, Asked, Failed, Invoke, Ok, Received, Send, TimerFired, Unknown
from algorithms.ring.commands import Found
from algorithms.ring.table import placement
from nodes.observation import Turn, Watch


class Facts:
    """Attach it before the narrators, so that it has seen each turn of which they tell."""

    def __init__(self, session, service):
        self.session, self.world, self.service = session, session.world, service
        self.settings = next(each.settings for each in session.spec.services if each.name == service)
        self.turn = None
        self.heard = defaultdict(dict)
        """By receiver and sender: when a message last arrived."""
        self.winners, self.campaigners = {}, defaultdict(set)
        self.votes = defaultdict(set)
        """By Raft's candidate and term: the voters whose yes has reached it."""
        self.answered_at, self.rings, self.keys = 0, {}, {}
        self.answered_before, self.failed_at, self._open = 0, {}, {}
        self._image = None
        self._successes = (Produced, OffsetsCommitted) if service == "broker" else (Ok,)
        self.world.add_observer(Watch(self._observe, service))

    def _observe(self, turn):
        if type(turn) is not Turn:
            return
        self.turn, name, event = turn, turn.node, turn.event
        if type(event) is Received:
            self.heard[name][event.source] = turn.at
            if getattr(event.message, "vote_granted", False) and not event.message.pre_vote:
                self.votes[name, event.message.term].add(event.source)
        if name not in self.servers:
            self._observe_client(turn)
        elif self.service in ("raft", "paxos", "keeper") and self.leads(name):
            self.winners.setdefault(self.term(name), set()).add(name)
        elif self.service == "broker":
            images = filter(None, (self._image, self.state(name).image))
            self._image = max(images, key=lambda each: each.offset)
        elif self.service == "ring" and (ring := self.state(name).ring).epoch not in self.rings:
            self.rings[ring.epoch] = ring
            self.keys[ring.epoch] = {key for each in self.up for key in self.state(each).storage.keys}

    def _observe_client(self, turn):
        for each in (turn.event, *turn.effects):
            if type(each) in (Asked, Invoke) and type(each.command).__name__ not in (
                "ChangeConfiguration",
                "TransferLeadership",
            ):
                self._open[turn.node, each.request_id] = turn.at
            elif type(each) is Answer:
                self._open.pop((turn.node, each.request_id), None)
                if type(each.result) in (Failed, Unknown):
                    self.failed_at[turn.node] = turn.at
                elif type(each.result) in (*self._successes, Found) and turn.at > self.answered_at:
                    self.answered_before, self.answered_at = self.answered_at, turn.at

    @property
    def waiting(self):
        """By client that is up: when its oldest open request began."""
        opened = ((name, self.world.node(name), at) for (name, _), at in reversed(self._open.items()))
        return {name: at for name, node, at in opened if node.up and not node.paused and at >= node.booted_at}

    @property
    def stuck(self):
        return [name for name, at in self.waiting.items() if self.world.now - at >= 100_000]

    # ------------------------------------------------------------ nodes and links

    @property
    def servers(self):
        return [name for name in self.world.names if name not in self.session.spec.clients]

    @property
    def up(self):
        return [name for name in self.servers if self.machine(name) is not None]

    @property
    def running(self):
        return [name for name in self.servers if self.runs(name)]

    def machine(self, name):
        return self.world.machine(name, self.service)

    def state(self, name):
        machine = self.machine(name)
        if self.service == "keeper":
            return machine.state.zab.state
        return machine.replication if self.service == "redis_server" else machine.state

    def is_out_of_space(self, name):
        node = self.world.node(name)
        file = node.disk.files.get(self.service)
        has_halted = node.up and node.disk.full and self.service not in node.machines and self.world.transport
        return bool(has_halted or (file and file.blocked))

    def runs(self, name):
        if self.service == "broker" and name and self.is_out_of_space(name):
            return False  # It sends nothing until its disk has taken that write.
        return bool(name) and self.machine(name) is not None and not self.world.node(name).paused

    def hears(self, one, other):
        if not (self.runs(one) and self.runs(other)):
            return False
        return one == other or not (
            (link := self.world.network.link(other, one)).blocked or link.held or link.loss == 1
        )

    def talk(self, one, other):
        return self.hears(one, other) and self.hears(other, one)

    def reach(self, name, among=None):
        return [each for each in (self.servers if among is None else among) if self.talk(name, each)]

    def sides(self, among=None):
        groups = []
        for name in filter(self.runs, self.servers if among is None else among):
            near = [group for group in groups if self.reach(name, group)]
            groups = [group for group in groups if group not in near] + [{name}.union(*near)]
        return groups

    def is_absent(self, names, trouble, whence=None):
        """A group that is "cut off" must be a minority, or the sentence must say from whom."""
        nodes, rest = [self.world.node(name) for name in names], [each for each in self.running if each not in names]
        if trouble in ("down", "paused"):
            return all(node.paused if trouble == "paused" else not node.up for node in nodes)
        if trouble.endswith("space"):
            return all(map(self.is_out_of_space, names))
        shut_down = [name for name in names if self.service == "broker" and self.is_shut_down(name)]
        if shut_down and trouble in ("shut down", "out of reach", "missing"):
            return self.is_absent([name for name in names if name not in shut_down], trouble, whence)
        if trouble == "shut down":
            return not names
        if trouble == "stopped":
            return all(node.up and self.machine(node.name) is None for node in nodes)
        others = whence or self.running
        is_hindered = all(not all(self.talk(name, each) for each in others if each != name) for name in names)
        if trouble in ("out of reach", "missing"):
            return all(not self.runs(name) or len(self.reach(name)) < len(self.running) for name in names)
        if trouble == "partly cut off" and not all(self.reach(name)[1:] for name in names):
            return False
        is_fair = whence is not None or not rest or len(rest) > sum(name in self.servers for name in names)
        return is_hindered and is_fair and all(map(self.runs, names))

    def timer_in(self, name, timer, time):
        """Whether the timer runs out after this time, as exactly as a sentence says it."""
        found = self.world.timer(name, self.service, timer)
        return found is not None and abs(found.due - self.world.now - time) <= (1_000 if time < 1e6 else 50_000)

    def has_timed_out(self, name):
        return self.turn.node == name and type(self.turn.event) is TimerFired

    def has_sent(self, name):
        return self.turn.node == name and any(type(each) is Send for each in self.turn.effects)

    # ------------------------------------------------------------ leaders

    def leads(self, name):
        """Whether it thinks so."""
        if self.machine(name) is None:
            return False
        match self.service:
            case "primary_backup":
                return self.machine(name).is_primary
            case "redis_server":
                return self.state(name) is not None and self.state(name).is_primary
            case "broker":
                return bool(self.state(name).active.epoch)
            case "keeper":
                return self.state(name).leading is not None and self.state(name).phase == "broadcast"
        return self.state(name).leading is not None

    def term(self, name):
        state = self.state(name)
        if self.service == "paxos":
            return (state.ballot if state.leading is not None else state.promised).round
        return state.current_epoch if self.service == "keeper" else state.current_term

    def committed(self, name):
        state = self.state(name)
        return state.last_committed.number if self.service == "keeper" else state.commit_index

    def halves(self, name):
        """The groups of which this server thinks that it needs a majority each."""
        if self.service not in ("raft", "paxos") or self.machine(name) is None:
            return [self.session.spec.nodes]
        state = self.state(name)
        if self.service == "paxos":
            return [state.configuration_for(state.commit_index + 1).acceptors]
        return [each for each in (state.configuration.voters, state.configuration.old_voters) if each]

    def voters_of(self, name):
        return sorted({each for half in self.halves(name) for each in half})

    @property
    def voters(self):
        """According to the newest leader that works, or else to the server that has committed most."""
        if self.service not in ("raft", "paxos") or not self.up:
            return self.session.spec.nodes
        return self.voters_of(max(self.up, key=lambda it: (self.works(it) and self.term(it), self.committed(it))))

    def is_quorum(self, name, names):
        return all(2 * len({*half} & {*names}) > len(half) for half in self.halves(name))

    def has_majority(self, name):
        if self.service == "broker" and self.leads(name) and self.is_out_of_space(name):
            carries = self.world.network.carries  # As a controller it goes on, and commits on the others' disks.
            others = [each for each in self.running if carries(name, each) and carries(each, name)]
            return not self.world.node(name).paused and self.is_quorum(name, others)
        return (name in self.voters_of(name) or self.leads(name)) and self.is_quorum(name, self.reach(name))

    def works(self, name):
        return self.leads(name) and self.has_majority(name)

    @property
    def is_leaderless(self):
        """No leader reaches a majority that has not seen a newer term."""
        return not any(
            self.is_quorum(name, [each for each in self.reach(name) if self.term(each) <= self.term(name)])
            for name in self.up
            if self.leads(name)
        )

    @property
    def primaries(self):
        return [name for name in self.running if self.leads(name)]

    # ------------------------------------------------------------ the ring

    @property
    def ring(self):
        return max((self.state(name).ring for name in self.up), key=lambda ring: (ring.epoch, ring.proposer))

    @property
    def ring_sides(self):
        return self.sides(self.ring.everyone)

    def hints(self, holders=None, targets=None):
        found = Counter()
        for name in holders or [each for each in self.running if each in self.ring.everyone]:
            found.update(
                {(name, to): n for to, n in self.state(name).hints.counts() if targets is None or to in targets}
            )
        return found

    def believes(self, name, status, among=None):
        return any(self.state(each).membership.status(name) == status for each in among or self.running)

    @property
    def is_estranged(self):
        sides = self.ring_sides
        pairs = [(name, side) for side in sides for other in sides if other is not side for name in other]
        return bool(pairs) and all(self.believes(name, "dead", side) for name, side in pairs)

    def moves(self):
        """The key and the receiver of each copy that the latest change of members makes."""
        ring = self.rings[max(epoch for epoch, each in self.rings.items() if each.coming)]
        old, new = (placement(each, self.settings) for each in (ring.members, ring.coming))
        homes = (
            (key, old.homes(key, self.settings.n), new.homes(key, self.settings.n)) for key in self.keys[ring.epoch]
        )
        return [(key, name) for key, before, after in homes for name in after if name not in before]

    def arrived(self):
        def has(name, key):
            if name in self.up and not self.world.node(name).disk.full:
                return key in self.state(name).storage.keys
            return any(cell.name == f"key/{key}" for cell in self.world.node(name).disk.saved("ring").cells)

        return sum(has(name, key) for key, name in self.moves())

    # ------------------------------------------------------------ the broker

    @property
    def image(self):
        """The newest metadata that a broker has had. One that restarts has forgotten them."""
        return self._image

    def partitions(self, numbers=None):
        found = [each for key, each in self.image.partitions.items() if key.topic not in INTERNAL]
        return [each for each in found if numbers is None or each.partition.partition in numbers]

    def replica(self, name, key):
        return self.state(name).replicas.get(key) if name in self.up else None

    def is_shut_down(self, name):
        return name in self.up and self.state(name).is_shut_down

    def is_led(self, record):
        """A leader that has restarted leads nothing until it has registered again."""
        known = self.image.brokers.get(record.leader)
        return self.runs(record.leader) and self.state(record.leader).broker_epoch == known.broker_epoch

    def can_commit(self, record):
        return self.is_led(record) and all(self.talk(record.leader, each) for each in record.in_sync_replicas)

    def members(self):
        """The clients of the group, at each broker that thinks that it coordinates it."""
        parts = (each for name in self.up for each in self.state(name).groups.coordinated.values())
        return [{each.client: each for each in group.members.values()} for part in parts for group in part.values()]

    # ------------------------------------------------------------ one write

    def remembers(self, name, token):
        """Whether an acceptor of Paxos has the write in a slot or in its store."""
        return token in repr((self.state(name).accepted, self.machine(name).view()))

    def stores(self, name, token, as_hint=False):
        """Whether the node's disk has the write with this token. It need not be synced."""
        if self.service == "paxos" and name in self.up and not self.remembers(name, token):
            return False  # Its journal also has the proposals that later ones have replaced.
        saved = self.world.node(name).disk.saved(self.service)
        cells = (each for each in saved.cells if each.name.startswith("hint") == as_hint)
        return token in repr((*cells, *(() if as_hint else saved.journals)))
