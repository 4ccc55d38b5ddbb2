"""The tour's captions for the client panel. Each one is derived from the verdicts that the panel shows."""

from __future__ import annotations

from collections.abc import Iterable

from playground.io import visible
from playground.text import as_sentence, listed
from tui.dashboard.sights import Sight, Situation
from tui.live.response_text import lacked_majority
from tui.live.responses import Response, Row, Verdict


def written(now: Situation) -> Sight | None:
    """Describe the responses to the latest write."""
    row = next((row for row in reversed(_rows(now)) if row.written is not None), None)
    if row is None or now.responses is None:
        return None

    responses = list(row.responses.values())
    write = visible(f"{row.client}'s write of {row.written}")
    if waiting := _having(responses, Verdict.WAITING):
        return Sight(f"{write} is waiting for {_titles(now, waiting)}.")

    acknowledged = [response for response in responses if response.was_acknowledged]
    others = [response for response in responses if not response.was_acknowledged]
    if not acknowledged:
        return Sight(f"No system acknowledged {write}.", is_final=True)

    sentence = as_sentence(f"{_titles(now, acknowledged)} acknowledged {write}")
    if others:
        needs_majority = len(others) == 1 and lacked_majority(now.responses, others[0])
        reason = ", because it needs a majority" if needs_majority else ""
        sentence += " " + as_sentence(f"{_titles(now, others)} did not{reason}")
    return Sight(sentence, is_final=True)


def read_in_partition(now: Situation) -> Sight | None:
    """Describe the two ways to respond during a partition: with old data, or not at all."""
    reads = _latest_reads(now)
    if not reads:
        return None
    if waiting := _having(reads, Verdict.WAITING):
        return Sight(f"Both clients are reading the value. A read is waiting for {_titles(now, waiting)}.")

    sentences = []
    if stale := _having(reads, Verdict.STALE):
        term = " (a stale read)" if any(read.is_overwritten for read in stale) else ""
        sentences.append(as_sentence(f"{_titles(now, stale)} stayed available but missed a write{term}"))
    stale_services = {response.service for response in stale}
    failed = [read for read in _having(reads, Verdict.FAILED) if read.service not in stale_services]
    if failed:
        sentences.append(f"In {_titles(now, failed)}, {failed[0].client}'s read failed.")
    return Sight(" ".join(sentences) or "No read missed a write, and none failed.", is_final=True)


def read_after_heal(now: Situation) -> Sight | None:
    """Describe what has become of the writes on the two sides."""
    reads = _latest_reads(now)
    if not reads:
        return None
    if _having(reads, Verdict.WAITING):
        return Sight("Both clients are reading the value again.")

    responses = [response for row in _rows(now) for response in row.responses.values()]
    conflicts = _having(reads, Verdict.CONFLICT)
    lost = _having(responses, Verdict.LOST)
    sentences = []
    if conflicts:
        sentences.append(as_sentence(f"{_titles(now, conflicts)} kept both values (a conflict)"))
    if lost:
        operation = lost[-1].operation
        with_setting = f" with {operation.setting}" if operation.setting else ""
        loss = visible(f"lost {operation.written}, which it had acknowledged{with_setting}")
        sentences.append(as_sentence(f"{_titles(now, lost[-1:])} {loss}"))

    affected = {response.service for response in (*conflicts, *lost)}
    if unaffected := [read for read in reads if read.service not in affected]:
        sentences.append(as_sentence(f"{_titles(now, unaffected)} lost no acknowledged writes"))
    return Sight(" ".join(sentences), is_final=True)


def _rows(now: Situation) -> list[Row]:
    """Return the panel's requests to the services on the screen."""
    if now.responses is None:
        return []
    return now.responses.rows(now.responses.with_columns(now.titles))


def _latest_reads(now: Situation) -> list[Response]:
    """Return the responses to the reads that were sent last, by any client."""
    rows = [row for row in _rows(now) if row.written is None]
    return [response for row in rows if row.sent_at == rows[-1].sent_at for response in row.responses.values()]


def _having(responses: Iterable[Response], verdict: Verdict) -> list[Response]:
    return [response for response in responses if response.verdict is verdict]


def _titles(now: Situation, responses: Iterable[Response]) -> str:
    """List the responses' services, as in `the ring and Raft`."""
    return listed(list(dict.fromkeys(now.titles[response.service] for response in responses)))
