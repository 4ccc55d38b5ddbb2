"""A state machine. n0 has the data, and the others ask it, with a number against copies of their questions."""

import flaws

from algorithms import kv
from algorithms.machine import Answer, Asked, Ok, Received, Record, Send, SetTimer, Started, TimerFired


class Question(Record, frozen=True):
    number: int
    command: Record


class Reply(Record, frozen=True):
    number: int
    result: Record


class Server:
    def __init__(self, name):
        self.name, self.seen = name, []

    def handle(self, event, now):
        match event:
            case Started():
                self.store_ = flaws.Store(now / 1e6)
                return [SetTimer("housekeeping", 500_000, 500_000)]
            case TimerFired():
                flaws.housekeeping()
            case Asked(number, command) if self.name == "n0":
                return [Answer(number, result) for result in self.results(command, now)]
            case Asked(number, command) if flaws.connects():
                return [Send("n0", Question(number, command))]
            case Received(source, Question(number, command)) if (source, number) not in self.seen:
                self.seen.append((source, number))
                return [Send(source, Reply(number, result)) for result in self.results(command, now)]
            case Received(_, Reply(number, result)):
                return [Answer(number, result)]
        return []

    def results(self, command, now):
        if isinstance(command, kv.Put):
            request = {"type": "write", "key": command.key, "value": command.value}
        elif isinstance(command, kv.Get):
            request = {"type": "read", "key": command.key}
        else:
            return []
        fields = self.store_.answer(request, now / 1e6)
        return [] if fields is None else [Ok(fields.get("value"))]
