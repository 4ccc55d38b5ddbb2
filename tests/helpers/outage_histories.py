"""Hand-built histories of requests and diagnoses, for the rules of outages. Times are in ms; 100 is slow."""

from functools import cache
from typing import NamedTuple

from algorithms.kv import Get
from helpers.measured import MS, SHARDS, diagnosis
from playground.health.causes import Cause, Missing, Reason
from playground.meters.outages.outages import Outages
from playground.record.measured.diagnosis import Diagnoses, Diagnosis
from playground.record.measured.intervals import Interval
from playground.record.measured.requests import End, OpenRequest
from playground.record.measured.service_context import ServiceContext
from playground.record.measured.summary import OutageLog, longest_of

SERVERS = ("n1", "n2", "n3")
N1_DOWN = (Missing("n1", "down"),)
ELECTION = Cause(Reason.ELECTION)
NO_MAJORITY = Cause(Reason.NO_MAJORITY, N1_DOWN)
OVERLOAD = Cause(Reason.OVERLOAD, (Missing("n1", "overloaded"),))


class Ask(NamedTuple):
    began: int
    ended: int | None = None
    end: End = End.OK
    shards: str = "a"
    client: str = "c1"
    is_read: bool = False


@cache
def look(down="", *faults):
    return diagnosis(*faults, down=down)


class Watched(Outages):
    """Outages whose diagnoses a test gives."""

    def __init__(self, is_sharded, down=None, clients_take_turns=False):
        self.witness = ServiceContext(100 * MS, is_sharded, Diagnoses(), clients_take_turns)
        self.down = down
        super().__init__(self.witness, down=down)

    def look(self, diagnosis, now):
        before = self.witness.diagnoses.latest
        if self.witness.diagnoses.add(diagnosis, now):
            self.follow(before, now)
            if self.down:
                self.down.follow(diagnosis, now)

    def log(self, now):
        return OutageLog(now, *self.measured(now), {}, ["c1"], self.sent, self.witness, forgotten=self.forgotten)

    def longest(self, now):
        return longest_of(self.all(now), self.log(now))


def played(asks, looks=None, is_sharded=True, down=None, turns=(), clients_take_turns=False):
    """The outages of these requests. `looks` has a diagnosis for some instants, and clients have `turns` at some."""
    outages = Watched(is_sharded, down, clients_take_turns)
    looks = {-1: look()} | (looks or {}) if is_sharded else looks or {}
    steps = [(at, outages.look, each, at * MS) for at, each in looks.items()]
    steps += [(at, down.see_client, at * MS) for at in turns]
    for number, ask in enumerate(asks):
        shards = tuple(ask.shards) if is_sharded else ()
        request = OpenRequest(ask.client, number, ask.began * MS, Get("x"), shards=shards, is_read=ask.is_read)
        steps.append((ask.began, outages.begin, request))
        if ask.ended is not None:
            steps.append((ask.ended, outages.end, request, ask.ended * MS, ask.end))
    for _, step, *arguments in sorted(steps, key=lambda each: each[0]):
        step(*arguments)
    return outages


def healthy(until, client="c1"):
    """Requests to the shard z, so that there is no full outage."""
    return [Ask(at, at + 1, shards="z", client=client) for at in range(0, until, 50)]


def failing(*times, **fields):
    return [Ask(at, at + 1, End.FAILED, **fields) for at in times]


def spans(outages, now):
    return [(each.since // MS, each.until // MS) for each in outages.all(now * MS)]


def told(outage):
    return outage and (outage.since // MS, outage.until // MS, "".join(outage.shards))


def servers(down=(), cause=ELECTION, isolated=(), **fields):
    """A diagnosis in which the shards `down` serve nothing, and the clients `isolated` reach no server."""
    causes = dict.fromkeys(down, cause)
    unreached = dict.fromkeys(isolated, SERVERS)
    usual = Diagnosis(tuple(SHARDS), causes, causes, present=SERVERS, unreached=unreached, isolated=tuple(isolated))
    return usual._replace(**fields)


def witness_of(looks, is_sharded=True, **fields):
    """The servers lack nothing until the first of these `looks`."""
    witness = ServiceContext(100 * MS, is_sharded, Diagnoses(), **fields)
    for at, each in ({-10_000: servers()} | looks).items():
        witness.diagnoses.add(each, at * MS)
    return witness


def during(since, until):
    return range(since * MS, until * MS)


def interval(shard, since, until, is_read=False, is_open=False):
    return Interval(shard, is_read, since * MS, until * MS, is_open, len(SHARDS))


def log_of(*intervals, looks=None, **fields):
    """Ten seconds in which c1 sends writes."""
    return OutageLog(10_000 * MS, intervals, (), {}, ["c1"], [False], witness_of(looks or {}))._replace(**fields)
