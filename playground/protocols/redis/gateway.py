"""The gateway of Redis clients. It carries out their commands with the store's own client machine.

That client asks the server of the connection's port, and another one only if that server names it as the leader. Its
operations are in the run's history, so the store's checks cover what real clients have seen.

A change that depends on the old value is a read and a compare-and-set. Changes of one key that wait at one port are
made together, in the order of their arrival. Fifty clients of a counter would otherwise mostly defeat each other.

Keys expire by this node's clock. Whoever finds an expired key deletes it with a compare-and-set before replying, as a
Redis master sends its replicas a DEL. So a key that one client has seen gone is gone for all, whatever their clocks
say, and the history needs no notion of time. A store without compare-and-set keeps the key, which is only hidden.
"""

from collections.abc import Callable
from functools import partial
from typing import Any, NamedTuple

from msgspec.structs import replace

from algorithms import kv
from algorithms.binary import as_bytes, as_text
from algorithms.client import Client
from algorithms.listing import KeysListed, ListKeys, page_of_keys, rank
from algorithms.machine import (
    Answer,
    Asked,
    CancelTimer,
    Event,
    Failed,
    Invoke,
    Note,
    Ok,
    Received,
    Record,
    Saved,
    Send,
    SetTimer,
    Started,
    TimerFired,
    Unknown,
    WallClock,
)
from algorithms.units import MS
from playground.io import brief, visible
from playground.model import SocketOpened
from playground.protocols.redis.commands import COMMANDS
from playground.protocols.redis.connection import RedisConnection
from playground.protocols.redis.entries import ABSENT, Entry, Siblings, entry_of, stored_as
from playground.protocols.redis.facts import OWN_COMMANDS
from playground.protocols.redis.intake import note_reply
from playground.protocols.redis.leases import LockRecipes
from playground.protocols.redis.patterns import matches
from playground.protocols.redis.plans import Access, Listing, Plan, Step, quoted
from playground.protocols.redis.resp import Refusal, Reply, encoded
from playground.serve import Gateway, ProtocolError, Slot
from playground.system_api import Adapter, Vocabulary

STEPS_AT_ONCE = 16
"""The most steps of one command."""
MOST_TRIES = 100
"""The most tries of a compare-and-set that other writes keep defeating."""
LONGEST_REPLY = 16 << 20
LONGEST_NOTE = 200
LISTING_TIME = 300_000
"""How long a listing waits for the last servers, microseconds. A majority has to answer."""

ERRORS = (
    "ERR", "LOADING", "READONLY", "BUSY", "OOM", "MISCONF", "NOREPLICAS", "MASTERDOWN", "CLUSTERDOWN", "NOAUTH",
    "NOPERM", "WRONGTYPE", "TRYAGAIN", "UNCERTAIN",
)  # fmt: skip
"""The first words of the errors that `fail-next` can inject."""
PRELIMINARY = (b"HELLO", b"CLIENT", b"COMMAND", b"CONFIG", b"INFO", b"AUTH", b"READONLY", b"CLUSTER", b"PING")
"""Clients try these while they connect, and usually go on if one is refused."""
WITH_SUBJECT = (b"CLIENT", b"COMMAND", b"CONFIG", b"INFO", b"SELECT", b"SCRIPT", b"XGROUP", b"XINFO")
UNSERVED = ("unknown command", "unknown subcommand", "DB index", "the playground", "compare-and-set")
"""A refusal with one of these words is not one that Redis would give."""
ONE_ADDRESS = "there is no Sentinel or cluster mode; connect to $REDIS_URL, which always leads to the primary"
VOCABULARY = Vocabulary([each.decode() for each in (*COMMANDS, *OWN_COMMANDS)], ERRORS)


class Store(NamedTuple):
    """How to talk to the client machine of a key-value store."""

    client: Callable[..., Client]
    """(name, servers, settings)."""
    read: Callable[[str], Record]
    found: Callable[[Record], kv.Value]
    """The value in the result of a read. It raises Siblings if there is no single one."""
    write: Callable[[str, str | None], Record]
    """None deletes the key."""
    swap: Callable[[str, kv.Value, str | None], Record] | None
    """Compare-and-set. A store without one reads before each write, so that the write replaces what was there."""


class Job:
    """A command under way."""

    def __init__(self, connection: RedisConnection, slot: Slot, plan: Plan) -> None:
        self.connection = connection
        self.slot = slot
        self.plan = plan
        self.replies: list[Reply] = [None] * len(plan.steps)
        self.begun = self.ended = self.size = 0
        self.refusal: Refusal | None = None


class Task(NamedTuple):
    """One step of a job."""

    job: Job
    place: int

    @property
    def step(self) -> Step:
        return self.job.plan.steps[self.place]


class Survey(NamedTuple):
    """A listing under way, with the keys of each server that has answered."""

    connection: RedisConnection
    slot: Slot
    listing: Listing
    answers: dict[str, tuple[str, ...]]


class Place(NamedTuple):
    """A key, and the server that is asked for it."""

    server: str
    key: str


class RedisGateway(Gateway[RedisConnection], WallClock):
    """A connection has one command under way, because Redis carries out a pipeline in order."""

    greetings = ("HELLO", "CLIENT")

    def __init__(self, store: Store, name: str, servers: tuple[str, ...], settings: Record) -> None:
        super().__init__(name)
        self._store = store
        self._client = store.client(name, servers, settings)
        self._locks = LockRecipes(self.leases)
        self._count = 0
        self._asked: dict[int, Callable[[Record], None]] = {}
        """By request to the client: what takes its result."""
        self._changes: dict[Place, list[Task]] = {}
        """For each key with a change under way: those that wait for its end."""
        self._surveys: dict[int, Survey] = {}

    def view(self) -> Record:
        return self._client.view()

    def accept(self, opened: SocketOpened) -> RedisConnection:
        return RedisConnection(opened)

    def on_start(self, saved: Saved) -> None:
        self._count = max(0, self.now)  # A late answer to a listing of an earlier life matches none of this one.
        self._pass(Started(saved))

    def on_message(self, source: str, message: Record) -> None:
        if not isinstance(message, KeysListed):
            self._pass(Received(source, message))
        elif survey := self._surveys.get(message.number):
            survey.answers[source] = message.keys
            if len(survey.answers) == len(self.ports):
                self._end_survey(message.number)

    def on_timer(self, timer: str) -> None:
        if timer.startswith("listing "):
            self._end_survey(int(timer.removeprefix("listing ")))
        else:
            self._pass(TimerFired(timer))

    # ------------------------------------------------------------ commands

    def take(self, connection: RedisConnection) -> bool:
        try:
            words = connection.requests.take()
        except ProtocolError as error:
            self.write(connection, encoded(Refusal(f"ERR Protocol error: {error}"), connection.protocol))
            raise
        if words:
            kind = words[0][:LONGEST_NOTE].upper().decode("latin-1")
            key = b"".join(words[1:2])[:LONGEST_NOTE]
            if request := self.admit(connection, kind, injected, content=key):
                request.words = words
                self._begin(connection, words[0].upper(), words[1:])
        return words is not None

    def reply(self, connection: RedisConnection, slot: Slot, data: bytes) -> None:
        if slot.request is not None:
            self._locks.observe(slot.request.words, data, self.now, self.epoch)
        super().reply(connection, slot, data)

    def note_intake(self, kind: str, reply: bytes) -> None:
        note_reply(self.intake, kind, reply)

    def is_failure(self, reply: bytes) -> bool:
        return reply.startswith((b"-TRYAGAIN", b"-UNCERTAIN"))

    def _begin(self, connection: RedisConnection, verb: bytes, arguments: list[bytes]) -> None:
        connection.has_begun_work = connection.has_begun_work or verb not in PRELIMINARY
        try:
            meant = connection.interpret(verb, arguments, self._unix_time)
        except Refusal as refusal:
            meant = refusal
        if isinstance(meant, Plan) and meant.steps[0].access is Access.UPDATE and self._store.swap is None:
            meant = Refusal(f"ERR this {quoted(verb)} needs compare-and-set, which only a store with consensus has")
        if isinstance(meant, Refusal) and any(each in str(meant) for each in UNSERVED):
            request = [b"MULTI"] if connection.is_in_transaction else [verb, *arguments]
            if verb == request[0] != b"EXEC":  # The commands of a transaction are refused with it, and count once.
                note_unserved(self, request, connection.has_begun_work)
        if isinstance(meant, Plan):
            self._advance(Job(connection, self.expect(connection), meant))
        elif isinstance(meant, Listing):
            self._begin_survey(Survey(connection, self.expect(connection), meant, {}))
        else:
            self.reply(connection, self.expect(connection), encoded(meant, connection.protocol))
        if verb == b"QUIT":
            self.close(connection)

    def _advance(self, job: Job) -> None:
        """Begin more steps, or reply when none is left. After an error no further step begins."""
        last = min(len(job.replies), job.ended + STEPS_AT_ONCE)
        while job.begun < last and job.refusal is None and job.connection.is_open:
            job.begun += 1
            self._begin_step(Task(job, job.begun - 1))
        if job.ended == job.begun:
            reply = job.refusal or job.plan.reply(job.replies)
            self.reply(job.connection, job.slot, encoded(reply, job.connection.protocol))

    def _begin_step(self, task: Task) -> None:
        step = task.step
        store = self._store
        place = Place(task.job.connection.server, as_text(step.key))
        if step.access is Access.READ:
            self._ask(place, store.read(place.key), partial(self._was_read, place, task))
        elif step.access is Access.WRITE and store.swap is not None:
            self._overwrite(place, task)
        else:
            self._change(place, task)

    def _overwrite(self, place: Place, task: Task) -> None:
        entry, (reply,) = self._applied([task], ABSENT)
        if isinstance(reply, Refusal):
            task.job.refusal = reply  # `_advance` has begun this step, and will reply.
            task.job.ended += 1
        else:
            self._ask(place, self._store.write(place.key, self._stored(entry)), partial(self._was_written, task, reply))

    def _was_read(self, place: Place, task: Task, result: Record) -> None:
        if refusal := _refusal(result):
            self._end_step(task, refusal)
            return
        entry, conflict = self._found(result)
        if self._store.swap is not None and entry.at(self._unix_time // MS) != entry:
            self._change(place, task)
        elif conflict is not None and task.step.shows_value:
            self._end_step(task, conflict)
        else:
            self._end_step(task, self._applied([task], entry)[1][0])

    def _was_written(self, task: Task, reply: Reply, result: Record) -> None:
        self._end_step(task, _refusal(result) or reply)

    def _end_step(self, task: Task, reply: Reply) -> None:
        job = task.job
        job.size += len(reply) if isinstance(reply, bytes) else 0
        if job.size > LONGEST_REPLY:
            reply = Refusal(f"ERR a reply has {LONGEST_REPLY:,} bytes at most")
        if isinstance(reply, Refusal):
            is_partial = len(job.replies) > 1 and task.step.access is not Access.READ
            job.refusal = Refusal(f"UNCERTAIN some keys may have changed; of one: {reply}") if is_partial else reply
        job.replies[task.place] = reply
        job.ended += 1
        self._advance(job)

    # ------------------------------------------------------------ reading a key and writing it

    def _change(self, place: Place, task: Task) -> None:
        if place in self._changes:
            self._changes[place].append(task)
        else:
            self._changes[place] = []
            self._begin_change(place, [task], 1)

    def _begin_change(self, place: Place, tasks: list[Task], tries: int) -> None:
        self._ask(place, self._store.read(place.key), partial(self._write_change, place, tasks, tries))

    def _write_change(self, place: Place, tasks: list[Task], tries: int, read: Record) -> None:
        if refusal := _refusal(read):
            self._end_change(place, tasks, [refusal] * len(tasks))
            return
        store = self._store
        (old, _) = self._found(read)
        new, replies = self._applied(tasks, old)
        then = partial(self._was_changed, place, tasks, tries, replies)
        if all(isinstance(reply, Refusal) for reply in replies) or (store.swap is not None and new == old):
            self._end_change(place, tasks, replies)
        elif store.swap is None:
            self._ask(place, store.write(place.key, self._stored(new)), then)
        else:
            self._ask(place, store.swap(place.key, store.found(read), self._stored(new)), then)

    def _applied(self, tasks: list[Task], entry: Entry) -> tuple[Entry, list[Reply]]:
        """The entry after these steps, and their replies."""
        now = self._unix_time // MS
        entry = entry.at(now)
        replies: list[Reply] = []
        for task in tasks:
            try:
                entry, reply = task.step.change(entry, now)
            except Refusal as refusal:
                reply = refusal
            entry = entry.at(now)
            replies.append(reply)
        return entry, replies

    def _was_changed(self, place: Place, tasks: list[Task], tries: int, replies: list[Reply], result: Record) -> None:
        if result == Ok(False) and tries < MOST_TRIES:
            self._begin_change(place, tasks, tries + 1)
            return
        result = Failed(f"other writes came first, {tries} times") if result == Ok(False) else result
        # To a client that only reads, the deletion of an expired key is no change that might have been made.
        for_reads = Failed(result.reason) if isinstance(result, Unknown) else result
        refusals = (_refusal(for_reads if task.step.access is Access.READ else result) for task in tasks)
        self._end_change(place, tasks, [refusal or each for refusal, each in zip(refusals, replies, strict=True)])

    def _end_change(self, place: Place, tasks: list[Task], replies: list[Reply]) -> None:
        for task, reply in zip(tasks, replies, strict=True):
            self._end_step(task, reply)
        if waiting := self._changes.pop(place):
            self._changes[place] = []
            self._begin_change(place, waiting, 1)

    # ------------------------------------------------------------ entries and time

    @property
    def _unix_time(self) -> int:
        """Microseconds."""
        return self.epoch + self.now + self.wall_offset

    def _found(self, read: Record) -> tuple[Entry, Refusal | None]:
        """The entry in the result of a read, which may have expired, and the error if it has several values."""
        try:
            return entry_of(self._store.found(read), self.epoch // MS), None
        except Siblings as siblings:
            return siblings.merged(self.epoch // MS, self._unix_time // MS)

    def _stored(self, entry: Entry) -> str | None:
        return stored_as(entry, self.epoch // MS)

    # ------------------------------------------------------------ listing keys

    def _begin_survey(self, survey: Survey) -> None:
        self._count += 1
        self._surveys[self._count] = survey
        request = ListKeys(self._count, survey.listing.cursor, survey.listing.size)
        self.effects += [Send(server, request) for server in self.ports]
        self.effects.append(SetTimer(f"listing {self._count}", LISTING_TIME, LISTING_TIME))

    def _end_survey(self, number: int) -> None:
        connection, slot, listing, answers = self._surveys.pop(number)
        self.effects.append(CancelTimer(f"listing {number}"))
        if 2 * len(answers) <= len(self.ports):
            why = Failed(f"only {len(answers)} of {len(self.ports)} servers have listed their keys")
            self.reply(connection, slot, encoded(_refusal(why), connection.protocol))
            return
        known = dict.fromkeys(key for keys in answers.values() for key in keys)
        page = page_of_keys(ListKeys(number, listing.cursor, listing.size), known).keys
        cursor = rank(page[-1]) if len(page) >= listing.size else 0
        matching = [key for key in map(as_bytes, page) if matches(listing.pattern, key)]
        self._advance(Job(connection, slot, listing.plan(matching, cursor)))

    # ------------------------------------------------------------ the store's client

    def _ask(self, place: Place, command: Record, then: Callable[[Record], None]) -> None:
        self._count += 1
        self._asked[self._count] = then
        self.effects.append(Invoke(self._count, command))
        self._client.home = place.server
        self._pass(Asked(self._count, command))

    def _pass(self, event: Event) -> None:
        if isinstance(self._client, WallClock):
            self._client.wall_offset = self.wall_offset
        for effect in self._client.handle(event, self.now):
            self.effects.append(_shortened(effect) if type(effect) is Note else effect)
            if type(effect) is Answer:
                self._asked.pop(effect.request_id)(effect.result)


def request_name(words: list[bytes]) -> str:
    """What a message calls a request, as in `HSET` or `CLIENT LIST`."""
    shown = words[: 2 if words[0].upper() in WITH_SUBJECT else 1]
    return visible(brief(b" ".join(shown)[:LONGEST_NOTE].upper().decode("latin-1"), 40))


def note_unserved(gateway: Gateway[Any], words: list[bytes], has_begun_work: bool) -> None:
    """Count a command that Redis has and the gateway refuses. The client of a cluster cannot do without its map."""
    verb, *rest = (word.upper() for word in words[:2])
    if verb == b"SENTINEL" or (verb == b"CLUSTER" and rest in ([b"SLOTS"], [b"SHARDS"], [b"NODES"])):
        gateway.lacks(request_name(words), instead=ONE_ADDRESS)
    else:
        gateway.lacks(request_name(words), not has_begun_work)


def injected(error: str) -> bytes:
    return f"-{error} this error was injected with fail-next\r\n".encode()


def _refusal(result: Record) -> Refusal | None:
    match result:
        case Failed(reason):
            return Refusal(f"TRYAGAIN it was not done: {reason}")
        case Unknown(reason):
            return Refusal(f"UNCERTAIN it may or may not be done: {reason}")
    return None


def redis_adapter(store: Store) -> Adapter:
    """The adapter of a system with such a store."""
    return Adapter(
        "Redis",
        6379,
        partial(partial, RedisGateway, store),
        "redis-cli -h {host} -p {port} set x 1",
        vocabulary=VOCABULARY,
        variables={"REDIS_URL": "redis://{host}:{port}"},
        larger="redis_server",
    )


def _shortened(note: Note) -> Note:
    """A note repeats its command, whose value may have a megabyte."""
    return replace(note, text=brief(note.text, LONGEST_NOTE), words=note.words and note.words.shortened())
