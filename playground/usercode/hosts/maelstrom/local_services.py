"""The services on a guest's own node: `timer`, `disk` and `status`. Their requests become effects, and get no reply."""

from typing import Annotated, Any

import msgspec
from msgspec import Meta, Raw, Struct

from algorithms.machine import Append, CancelTimer, Effect, Erase, Record, Save, Saved, SetTimer, Trim
from algorithms.maelstrom.protocol import Body
from algorithms.units import MS
from playground.io import CENTURY

Name = Annotated[str, Meta(pattern=r"^[^(]", max_length=200)]
"""The server's own timers have names in parentheses."""
Milliseconds = Annotated[float, Meta(ge=0, le=CENTURY // MS)]
Index = Annotated[int, Meta(ge=0, le=2**62)]


class Status(Struct, frozen=True):
    """What a guest says about itself. `store` is its state after the entry `last_applied`."""

    role: str = ""
    term: int | None = None
    last_applied: int | None = None
    store: Any = None
    is_inferred: bool = False
    """Whether the role or the term comes from an attribute, such as `state`, that may mean something else."""


# ---------------------------------------------------------------- timers


class _Set(Struct, tag="set"):
    ms: Milliseconds
    name: Name = "timer"
    max_ms: Milliseconds = 0
    msg_id: int | None = None


class _Cancel(Struct, tag="cancel"):
    name: Name = "timer"


_TIMER = msgspec.json.Decoder(_Set | _Cancel)


TimerRequest = tuple[SetTimer | CancelTimer, int | None]
"""The effect, and the `msg_id` of the request."""


def timer_request(body: Raw) -> TimerRequest:
    """Raises ValueError. A timer takes a millisecond at least, or it could keep time from passing."""
    request = _TIMER.decode(body)
    if isinstance(request, _Cancel):
        return CancelTimer(request.name), None
    shortest = max(MS, round(request.ms * MS))
    return SetTimer(request.name, shortest, max(shortest, round(request.max_ms * MS))), request.msg_id


class Timers:
    """The timers of one life."""

    def __init__(self) -> None:
        self._requests: dict[str, int | None] = {}

    def take(self, request: TimerRequest) -> Effect:
        effect, number = request
        if type(effect) is SetTimer:
            self._requests[effect.name] = number
        return effect

    def fired(self, name: str, now: int) -> Body:
        """What the guest is told. If the request had a `msg_id`, this is its reply, so a library's RPC is a sleep."""
        request = self._requests.pop(name, None)
        return {"type": "timer", "name": name, "now_ms": now / MS} | (
            {} if request is None else {"in_reply_to": request}
        )


# ---------------------------------------------------------------- the disk


class Stored(Record, frozen=True):
    """A value on disk, as JSON."""

    text: str


class _Erase(Struct, tag="erase", kw_only=True):
    name: Name
    sync: bool = True


class _Save(_Erase, tag="save"):
    value: Raw


class _Trim(_Erase, tag="trim"):
    index: Index


class _Append(_Trim, tag="append"):
    values: list[Raw]


_DISK = msgspec.json.Decoder(_Save | _Erase | _Append | _Trim)


class Disk:
    """The writes of one life. It knows where journals begin and end, because the world's disk trusts its machines."""

    def __init__(self, saved: Saved) -> None:
        self._bounds = {
            journal.name: (journal.first, journal.first + len(journal.records)) for journal in saved.journals
        }

    def take(self, body: Raw) -> Effect:
        """Raises ValueError."""
        request = _DISK.decode(body)
        name = request.name
        if isinstance(request, _Save):
            return Save(name, _stored(request.value), request.sync)
        if not isinstance(request, _Trim):
            return Erase(name, request.sync)
        first, end = self._bounds.get(name, (request.index, request.index))
        if not isinstance(request, _Append):
            self._bounds[name] = max(first, request.index), max(end, request.index)
            return Trim(name, request.index, request.sync)
        if not first <= request.index <= end:
            raise ValueError(f"the index must be from {first} to {end}, so that the journal has no gap")
        self._bounds[name] = first, request.index + len(request.values)
        return Append(name, request.index, tuple(map(_stored, request.values)), request.sync)


def _stored(value: Raw) -> Stored:
    return Stored(bytes(value).decode())


def _raw(record: Record) -> Raw | None:
    """None for a record that a power loss has torn."""
    return Raw(record.text) if isinstance(record, Stored) else None


def contents(saved: Saved) -> Body:
    """What is on a disk, as fields of `init`. An empty disk adds none, so that strict parsers see only Maelstrom's."""
    cells = {cell.name: _raw(cell.value) for cell in saved.cells}
    journals = {
        journal.name: {"first": journal.first, "values": list(map(_raw, journal.records))} for journal in saved.journals
    }
    return {name: found for name, found in (("saved", cells), ("journals", journals)) if found}
