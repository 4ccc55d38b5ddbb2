"""Runs a user's servers without faults, to learn what the user has not said: above all, which workload they serve.

The names in the code choose the workloads that are worth a trial, and the trials choose among them. A workload that
works only in part still counts, or a broken log would pass as the echo server that its file also has.
"""

import re
from collections import Counter
from collections.abc import Callable, Sequence
from itertools import chain
from typing import NamedTuple

from algorithms.machine import Send
from algorithms.maelstrom.protocol import INDEPENDENT, SHARED_SERVICES, WORKLOADS, ErrorCode, Message
from algorithms.units import SECOND
from nodes.observation import Observation, Turn, Watch
from playground.model import Spec
from playground.runner import Run
from playground.usercode.hosts.maelstrom.report import lives
from playground.usercode.hosts.maelstrom.specs import hosted, settings_of

BY_DEMAND = (
    "txn-list-append", "txn-rw-register", "kafka", "lock", "g-counter", "g-set", "broadcast", "lin-kv", "unique-ids",
    "echo",
)  # fmt: skip
"""Learners add each exercise to the file of the one before, so the most demanding workload is the one that they mean.
`lin-kv` stands low, because any client of the shared stores has its words."""
OPERATIONS = {"txn-list-append": "append", "txn-rw-register": "w"}
"""Both have one type of request, and differ in what a transaction does."""

STEP = SECOND // 10
SHORTEST = SECOND
"""By then reads have followed writes, so a reply of the wrong form has shown."""
TRIAL = 3 * SECOND
"""The most virtual time for one of several workloads, at first."""
LONG_TRIAL = 15 * SECOND
"""The same if none has worked, to allow for a slow election."""
MOST_MESSAGES = 5_000
"""To servers and services. Messages that multiply would otherwise let a dry run take all the time."""
SUBTRACTS = re.compile(r"(?i)(abs\(|-=? ?)[\w.\[\]']*delta|(?<![a-z])pn_?counter")
"""Code that treats a negative delta apart. A dry run cannot tell: a counter that only grows often adds one rightly."""


def mentions(text: str, request: str) -> bool:
    """Whether the code has the type of a request as a text, as a handler, or in the type of its reply."""
    return bool(re.search(rf"""(?i)["']{request}["']|def (\w*_)?{request}(_handler)?\(|{request}_ok""", text))


def find_workload(texts: Sequence[str], cluster: Callable[[str], Spec]) -> str:
    """The workload that the code most likely serves; empty if nothing hints at any.

    `texts` are its files without comments, the main file first. `cluster` puts it into a workload's cluster.
    """
    whole = "\n".join(texts)
    hinted = [name for name in BY_DEMAND if not texts or 2 * _mentioned(whole, name) >= len(WORKLOADS[name])]
    hinted = [name for name in hinted if not texts or _has_own_words(whole, name)]
    found = hinted[0] if len(hinted) == 1 else _by_trying(hinted, texts[0] if texts else "", cluster)
    return "pn-counter" if found == "g-counter" and texts and SUBTRACTS.search(texts[0]) else found


def _by_trying(hinted: Sequence[str], main: str, cluster: Callable[[str], Spec]) -> str:
    meant = [name for name in hinted if name not in INDEPENDENT and _is_written_for(main, name)]
    refused = set[str]()
    for name in hinted:
        if name in INDEPENDENT and meant:
            break
        trial = _tried(cluster(name), TRIAL)
        if trial.serves_all() or (name in meant and trial.serves_some() and not trial.has_offended()):
            return name
        if trial.unsupported or trial.has_offended():
            refused.add(name)
    # None works yet. A Raft that has a function `broadcast` must not be taken for that exercise.
    likely = [name for name in meant if name not in refused] or meant
    late = (name for name in likely if len(likely) > 1 and _tried(cluster(name), LONG_TRIAL).serves_some())
    by_fit = sorted(likely, key=lambda name: -sum(f"{request}_ok" in main for request in WORKLOADS[name]))
    return next(chain(late, by_fit, hinted), "")


def _tried(spec: Spec, longest: int) -> DryRun:
    run = DryRun(spec)
    run.play(longest, lambda now: run.serves_all())
    return run


def _mentioned(text: str, workload: str) -> int:
    return sum(mentions(text, request) for request in WORKLOADS[workload])


def _has_own_words(text: str, workload: str) -> bool:
    """Whether the text has what tells this workload from its neighbours. Many have a `read`, and two have an `add`."""
    if workload in OPERATIONS:
        return mentions(text, OPERATIONS[workload]) or not any(mentions(text, word) for word in OPERATIONS.values())
    special = (rpc.fields or (rpc.result,) for request, rpc in WORKLOADS[workload].items() if request != "read")
    requests = [request for request in WORKLOADS[workload] if request != "read"]
    return any(mentions(text, request) for request in requests) and any(field in text for field in next(special))


def _is_written_for(main: str, workload: str) -> bool:
    """Whether the main file has the workload's requests, and not only as a client of a shared store."""
    if workload == "lin-kv":
        is_client = any(service in main for service in SHARED_SERVICES)
        return mentions(main, "read") and mentions(main, "write") and not is_client
    return _mentioned(main, workload) == len(WORKLOADS[workload])


class Requests(NamedTuple):
    """By type: those that have ended, and those of them that succeeded."""

    made: Counter[str]
    succeeded: Counter[str]


class DryRun:
    """One run without faults, which is not checked."""

    def __init__(self, spec: Spec) -> None:
        self.spec = spec
        self._types = WORKLOADS.get(settings_of(spec).workload, {})
        self.talks = False
        """Whether a server has sent a message to another, or to a shared service."""
        self.unsupported = 0
        """How many requests of clients were answered with the error for an unknown type."""
        self._sent = 0
        self._run: Run | None = None

    def play(self, longest: int, is_done: Callable[[int], bool]) -> None:
        """Play until a server offends, or `is_done` at the time that it is given."""
        # A seed that no sweep has: what the servers write under a seed is remembered for its replays.
        watch = Watch(self._observe, nodes=self.spec.nodes)
        with Run.guarded(self.spec, "rehearsal", observers=(watch,)) as self._run:
            while (now := self._run.session.world.now) < longest and not self.has_offended():
                if (now >= SHORTEST and is_done(now)) or self._sent > MOST_MESSAGES:
                    return
                self._run.play_to(now + STEP)

    def _observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            return
        for effect in seen.effects:
            if type(effect) is Send and isinstance(message := effect.message, Message):
                is_for_peer = effect.target in self.spec.nodes and effect.target != seen.node
                self._sent += is_for_peer or bool(message.dest)
                self.talks |= is_for_peer or message.dest in SHARED_SERVICES
                if message.type_name == "error" and effect.target not in self.spec.nodes:
                    self.unsupported += message.body.get("code") == ErrorCode.NOT_SUPPORTED

    def requests(self) -> Requests:
        found = Requests(Counter(), Counter())
        for operation in self._run.operations if self._run else ():
            request = {"get": "read", "put": "write"}.get(operation.f, operation.f)
            found.made[request] += operation.ended is not None
            found.succeeded[request] += operation.outcome in ("ok", "refused")
        return found

    def serves_some(self) -> bool:
        """Whether a request has succeeded that is more than a `read`, which most workloads have."""
        return any(count for request, count in self.requests().succeeded.items() if request != "read")

    def serves_all(self) -> bool:
        succeeded = self.requests().succeeded
        return all(succeeded[request] for request in self._types if request != "cas") and not self.has_offended()

    def saves(self) -> bool:
        servers = lives(self._run.session.world, hosted(self.spec).name) if self._run else ()
        return any(server.saves for server in servers)

    def has_offended(self) -> bool:
        """Whether a server has crashed, or has given a reply of the wrong form."""
        world = self._run.session.world if self._run else None
        machines = (machine for node in world.nodes.values() for machine in node.machines.values()) if world else ()
        records = (getattr(getattr(machine, "client", machine), "lives", None) for machine in machines)
        return any(not offence.is_endless for life in records if life is not None for offence in life.offences)
