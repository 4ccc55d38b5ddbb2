"""Two machines that talk over TCP, and do only what a test tells them."""

from algorithms.connections import Channel, Disconnected
from algorithms.machine import Asked, Received, Record, Send
from algorithms.units import MS
from nodes.faults import Constant
from nodes.losses import SENT_AGAIN
from nodes.observation import Lost, Turn
from nodes.tcp.transport import Service, Transport
from nodes.world import World

CHAT = Channel("chat")
BACK = Channel("chat", is_reply=True)


class Line(Record, frozen=True):
    number: int
    channel: Channel = CHAT
    wants_reply: bool = False


def channel_of(message, between_servers):
    return message.channel


class Talker:
    def handle(self, event, now):
        if type(event) is Asked:
            return [event.command]
        if type(event) is Received and type(event.message) is Line and event.message.wants_reply:
            return [Send(event.source, Line(event.message.number, BACK))]
        return []

    def view(self):
        return Record()


class Talk:
    """The nodes `a` and `b`, and what each has received, with the time."""

    def __init__(self, seed=1, one_way=MS, resets=True):
        self.world = World(seed, Constant(one_way))
        self.world.transport = Transport(self.world, {"talk": Service(channel_of, resets)})
        self.heard = {"a": [], "b": []}
        self.lost = []
        for name in self.heard:
            self.world.add_node(name, {"talk": Talker})
        self.world.add_observer(self.observe)
        self.world.start()

    def observe(self, seen):
        if type(seen) is Turn and type(seen.event) is Received:
            self.heard[seen.node].append((seen.at, seen.event.message))
        elif type(seen) is Lost and seen.reason not in SENT_AGAIN.values():
            self.lost.append(seen.message.number)

    def do(self, *steps):
        """A step is a line that `a` says, another effect of `a`, a time to wait, or a fault."""
        for step in steps:
            if type(step) is int:
                self.world.run_until(self.world.now + step)
            elif type(step) in (Line, Send):
                self.world.ask("a", "talk", Send("b", step) if type(step) is Line else step)
                self.world.run_until(self.world.now)
            else:
                self.world.inject(step)
        return self

    def words(self, node):
        """The numbers of its lines, and the causes of its connections' ends."""
        return [each.cause if type(each) is Disconnected else each.number for _, each in self.heard[node]]
