"""The text for a response in the client panel: its cell, its client's label, and one sentence of explanation.

Each verdict has one term, which every wording of its cell contains. A read is called stale only if its value was
overwritten. Any other read that lacks an acknowledged write has *missed* it.
"""

from __future__ import annotations

from collections.abc import Sequence

from playground.cluster import voting
from playground.health import Reason, in_words
from playground.io import visible
from playground.system_api import Tone
from playground.text import in_tenths, lasting, listed
from tui.capture.sent_requests import Reach
from tui.live.responses import SLOW, Response, Responses, Verdict

TONES: dict[Verdict, Tone] = {
    Verdict.OK: "good",
    Verdict.CONCURRENT: "good",
    Verdict.WAITING: "plain",
    Verdict.BEHIND: "waiting",
    Verdict.EMPTY: "waiting",
    Verdict.CONFLICT: "waiting",
    Verdict.STALE: "waiting",
    Verdict.FAILED: "bad",
    Verdict.UNKNOWN: "bad",
    Verdict.TIMED_OUT: "bad",
    Verdict.LOST: "bad",
}
_UNSUCCESSFUL = (Verdict.WAITING, Verdict.FAILED, Verdict.UNKNOWN, Verdict.TIMED_OUT)
_USUAL_LATENCY = 100_000
"""A request that has been pending for longer (us) is waiting for more than the run to resume."""


def cell_wordings(response: Response, now: int) -> tuple[str, ...]:
    """Return the texts for the response's cell, from long to short. Each starts with a sign."""
    return tuple(map(visible, _cell_wordings(response, now)))


def _cell_wordings(response: Response, now: int) -> tuple[str, ...]:
    values = "+".join(response.values) or "nothing"
    setting = response.operation.setting
    in_setting = f" ({setting})" if setting else ""
    after = _after(response)
    match response.verdict:
        case Verdict.WAITING if now - response.sent_at < SLOW:
            return ("… waiting",)
        case Verdict.WAITING:
            return f"… waiting for {in_tenths(now - response.sent_at)}", "… waiting"
        case Verdict.FAILED:
            return f"✕ failed{after}{in_setting}", f"✕ failed{in_setting}"
        case Verdict.TIMED_OUT:
            return f"? timed out{after}{in_setting}", f"? timed out{in_setting}"
        case Verdict.UNKNOWN:
            return f"? outcome unknown{in_setting}", f"? unknown{in_setting}"
        case Verdict.LOST:
            return f"✕ acked, then lost{in_setting}", f"✕ lost{in_setting}"
        case Verdict.STALE if response.is_overwritten:
            return (f"! {values} (stale)",)
        case Verdict.STALE | Verdict.BEHIND:
            return (f"! {values} (missed {response.detail or 'a write'})",)
        case Verdict.CONFLICT:
            return f"! {values} (conflict)", f"! {len(response.values)} values (conflict)", "! (conflict)"
        case Verdict.EMPTY:
            return ("! nothing",)
        case Verdict.CONCURRENT:
            return f"✓ {values} (overlapped a write)", f"✓ {values} (overlap)"
        case _:
            result = values if response.is_read else "acked"
            return f"✓ {result}{after}{in_setting}", f"✓ {result}{in_setting}"


def _after(response: Response) -> str:
    """Return ` after 2 s`, or "" for a normal latency."""
    latency = (response.ended_at or 0) - response.sent_at
    return f" after {lasting(latency)}" if response.is_slow else ""


def client_label(responses: Responses, client: str, reach: Reach | None, services: Sequence[str]) -> str:
    """Return the client's name, with its side if it is in a network partition: `app2 (minority)`."""
    side = side_of(responses, reach, services)
    return f"{client} ({side})" if side else client


def side_of(responses: Responses, reach: Reach | None, services: Sequence[str]) -> str:
    """Return "majority", "minority", "half" or "isolated" for a client in a network partition, and otherwise ""."""
    if reach is None or not reach.is_partitioned:
        return ""
    if not reach.servers:
        return "isolated"
    reached, total = voters_reached(responses, reach, services)
    if 2 * reached == total:
        return "half"
    return "majority" if 2 * reached > total else "minority"


def voters_reached(responses: Responses, reach: Reach, services: Sequence[str]) -> tuple[int, int]:
    """Return how many voters were within reach, and how many there are, in the first service that has voters."""
    state = voting(responses.run.session, services)
    voters = state.voters or tuple(state.servers)
    return len(set(voters) & set(reach.servers)), len(voters)


def explanation(responses: Responses, response: Response) -> str:
    """State what the client got, and why. The cause in the record of incidents outranks any other reason."""
    fact, reason = _fact_and_reason(responses, response)
    if cause := _recorded_cause(responses, response):
        if response.verdict is Verdict.OK:
            fact = f"{_request(response)} succeeded{_after(response)}"
        # A cause is worded in the present tense, and may be over by now.
        label = "Cause" if response.verdict is Verdict.WAITING else "Cause at the time"
        return visible(f"{fact}. {label}: {cause}.")
    return visible(f"{fact}: {reason}." if reason else f"{fact}.")


def _request(response: Response) -> str:
    """Name a request, as in `app1's write of berry`. A value that is the client's own name is not repeated."""
    written = response.operation.written
    if written is None:
        return f"{response.client}'s read"
    if written == response.client:
        return f"{response.client}'s write"
    return f"{response.client}'s write of {written}"


def _fact_and_reason(responses: Responses, response: Response) -> tuple[str, str]:
    client = response.client
    column = responses.columns[response.service]
    request = _request(response)
    read = f"{client} read {listed(response.values) if response.values else 'nothing'}"
    match response.verdict:
        case Verdict.WAITING:
            is_just_sent = responses.run.now - response.sent_at < _USUAL_LATENCY
            pause = "the run is paused" if responses.run.paused and is_just_sent else ""
            return f"{request} has no response yet", _obstacle(responses, response) or pause
        case Verdict.FAILED:
            return f"{request} failed", _cause_of_failure(responses, response)
        case Verdict.TIMED_OUT | Verdict.UNKNOWN:
            return _unconfirmed(responses, response), _cause_of_failure(responses, response)
        case Verdict.LOST:
            setting = response.operation.setting
            with_setting = f" with {setting}" if setting else ""
            return f"{request} was acknowledged{with_setting}, and then lost", response.detail
        case Verdict.STALE:
            return f"{read} and missed {_missed_write(responses, response)}", column.why_stale()
        case Verdict.CONFLICT if len(response.values) > 2:
            return read, "no writer had read the others' values, so the store keeps them all (siblings)"
        case Verdict.CONFLICT:
            return read, "neither writer had read the other's value, so the store keeps both (siblings)"
        case Verdict.EMPTY | Verdict.BEHIND:
            return f"{read} and missed {_missed_write(responses, response)}", _why_missed(responses, response)
        case Verdict.CONCURRENT:
            return f"{read}, which is not stale", f"the read started before {response.detail} was acknowledged"
        case _ if response.is_slow and lacked_majority(responses, response):
            return f"{request} succeeded{_after(response)}", f"{client} retried until it could reach a majority"
        case _ if response.is_read:
            return read, _origin(responses, response)
        case _:
            return f"{request} was acknowledged", column.why_acknowledged(response.operation)


def _missed_write(responses: Responses, read: Response) -> str:
    """Name the acknowledged write that a read does not show, such as `app1's write of berry`."""
    if not read.detail:
        return "an acknowledged write"
    writes = [write for write in responses.of((read.service,)) if write.operation.written == read.detail]
    return _request(writes[-1]) if writes else f"the write of {read.detail}"


def _why_missed(responses: Responses, read: Response) -> str:
    """Return a clause on why a read that is not stale does not show an acknowledged write."""
    loss = responses.losses(read.service).get(read.detail)
    if loss is not None and loss.at <= read.sent_at:
        return "that write had been lost"
    column = responses.columns[read.service]
    return column.why_behind() if read.values else column.why_empty()


def _unconfirmed(responses: Responses, write: Response) -> str:
    """Describe a write without an acknowledgement, and whether it took effect all the same."""
    written = write.operation.written
    ending = "timed out" if write.verdict is Verdict.TIMED_OUT else "has an unknown outcome"
    replicas = responses.columns[write.service].replicas()
    is_applied = any(replica.value == written and not replica.state for replica in replicas)
    return f"{_request(write)} {ending}{', but took effect' if is_applied else ''}"


def _cause_of_failure(responses: Responses, response: Response) -> str:
    """Return the obstacle if it explains the failure, or else the error, after what a minority's client could reach."""
    if obstacle := _obstacle(responses, response):
        return obstacle
    if response.reach is not None and _is_in_minority(responses, response):
        return f"{response.client} could reach only {listed(response.reach.servers)} ({response.detail})"
    return response.detail


def _is_in_minority(responses: Responses, response: Response) -> bool:
    reach = response.reach
    return reach is not None and side_of(responses, reach, (response.service,)) in ("minority", "half")


def _recorded_cause(responses: Responses, response: Response) -> str:
    """Return the recorded cause of a request that failed or is slow, as a clause; "" if there is none."""
    is_late = response.verdict is Verdict.OK and response.is_slow
    cause = responses.cause_of(response) if is_late or response.verdict in _UNSUCCESSFUL else None
    if cause is None:
        return ""
    reach = response.reach
    if cause.reason is Reason.OWN_SERVER_LOST and _is_in_minority(responses, response):
        return ""  # That cause blames the client for staying with a server, but it could reach no better one.
    if reach is None or cause.reason is Reason.NO_MAJORITY or not lacked_majority(responses, response):
        return in_words(cause)
    reached, total = voters_reached(responses, reach, (response.service,))
    return f"{in_words(cause)} ({reached} of {total} reachable, not a majority)"


def _obstacle(responses: Responses, response: Response) -> str:
    """Return a clause if the client could not reach enough servers when it started the request, and otherwise ""."""
    reach = response.reach
    if reach is None:
        return ""
    if not reach.servers:
        return f"{response.client} could not reach any server"
    if not lacked_majority(responses, response):
        return ""
    reached, total = voters_reached(responses, reach, (response.service,))
    return f"{response.client} could reach only {reached} of {total} servers, which is not a majority"


def lacked_majority(responses: Responses, response: Response) -> bool:
    """Return whether the service needs a majority, and the client could not reach one when it started the request."""
    if response.reach is None or not responses.columns[response.service].needs_majority:
        return False
    reached, total = voters_reached(responses, response.reach, (response.service,))
    return 2 * reached <= total


def _origin(responses: Responses, read: Response) -> str:
    """Return a clause on the write that a successful read shows, or "" if no write of the panel has its value."""
    writes = [other for other in responses.of((read.service,)) if not other.is_read]
    if not read.values:
        has_write = any(write.was_acknowledged and write.number < read.number for write in writes)
        return "" if has_write else "no write had been acknowledged yet"
    write = next((write for write in reversed(writes) if write.operation.written in read.values), None)
    if write is None:
        return ""
    origin = f"{write.client} wrote it at {in_tenths(write.sent_at)}"
    if write.verdict in (Verdict.TIMED_OUT, Verdict.UNKNOWN):
        return f"{origin}, and that write took effect without an acknowledgement"
    return origin
