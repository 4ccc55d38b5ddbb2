"""Counters that are spread over the servers. Each lives on one server, and by default only in its memory."""

from zlib import crc32

from algorithms.machine import Answer, Asked, Ok, Received, Record, Save, Send, SetTimer, Started, TimerFired, Unknown


class Increment(Record, frozen=True):
    """A client's command."""

    key: str
    amount: int


class Peek(Record, frozen=True):
    """Read a counter."""

    key: str


class Add(Record, frozen=True):
    request_id: int
    key: str
    amount: int


class Total(Record, frozen=True):
    request_id: int
    value: int


class Count(Record, frozen=True):
    value: int


class View(Record, frozen=True):
    role: str
    counts: tuple[tuple[str, int], ...] = ()


def home_of(key, servers):
    return servers[crc32(key.encode()) % len(servers)]


class Server:
    def __init__(self, servers):
        self.servers, self.counts = servers, {}

    def handle(self, event, now):
        match event:
            case Received(client, Add(request_id, key, amount)):
                self.counts[key] = self.counts.get(key, 0) + amount
                return [Send(client, Total(request_id, self.counts[key]))]
        return []

    def view(self):
        return View("shard" if self.counts else "empty", tuple(self.counts.items()))


class SavingServer(Server):
    """Has its counters on disk too, and keeps their sum."""

    sum = 0

    def handle(self, event, now):
        answers = Server.handle(self, event, now)
        match event:
            case Started(saved):
                self.counts = {cell.name: cell.value.value for cell in saved.cells}
                self.sum = sum(self.counts.values())
            case Received(_, Add(_, key, amount)):
                self.sum += amount
                return [Save(key, Count(self.counts[key])), *answers]
        return answers


class Client:
    def __init__(self, servers, timeout):
        self.servers, self.timeout, self.waiting = servers, timeout, {}

    def handle(self, event, now):
        match event:
            case Asked(request_id, Increment(key, amount)):
                self.waiting[request_id] = key
                timer = SetTimer(str(request_id), self.timeout, self.timeout)
                return [Send(home_of(key, self.servers), Add(request_id, key, amount)), timer]
            case Asked(request_id, Peek(key)):
                return self.handle(Asked(request_id, Increment(key, 0)), now)
            case Received(_, Total(request_id, value)) if self.waiting.pop(request_id, None):
                return [Answer(request_id, Ok(value))]
            case TimerFired(name) if self.waiting.pop(int(name), None):
                return [Answer(int(name), Unknown("the server did not answer"))]
        return []

    def view(self):
        return View("client")
