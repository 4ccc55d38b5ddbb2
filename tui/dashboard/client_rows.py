"""Decides which requests the client panel shows, which response it selects, and which ones it explains."""

from __future__ import annotations

from collections.abc import Sequence

from tui.live.responses import Response, Row, Verdict

VALUES = ("apple", "berry", "fig", "grape", "kiwi", "lemon", "mango", "olive", "peach", "plum")
"""The values that the panel writes. They are in alphabetical order, so a later write has a later word."""


def next_value(rows: Sequence[Row]) -> str:
    """Return the first of `VALUES` that no row has written, with a number once all have been used."""
    used = {row.written for row in rows}
    count = 0
    while True:
        rounds, index = divmod(count, len(VALUES))
        value = f"{VALUES[index]}{rounds + 1}" if rounds else VALUES[index]
        if value not in used:
            return value
        count += 1


def visible_rows(rows: Sequence[Row], room: int, selected: int | None) -> list[Row]:
    """Return at most `room` rows, in their order.

    With a `selected` response, they are its row and the adjacent ones. Otherwise the first choices are the latest
    request, each client's latest write and latest read, and lost writes, so that newer requests do not hide those.
    """
    for index, row in enumerate(rows):
        if any(response.number == selected for response in row.responses.values()):
            first = max(0, min(index - room // 2, len(rows) - room))
            return list(rows[first : first + room])

    latest = {(row.client, row.written is None): index for index, row in enumerate(rows)}

    def priority(index: int) -> tuple[bool, bool, bool, int]:
        is_lost = any(response.verdict is Verdict.LOST for response in rows[index].responses.values())
        return index == len(rows) - 1, index in latest.values(), is_lost, index

    chosen = sorted(range(len(rows)), key=priority, reverse=True)[:room]
    return [rows[index] for index in sorted(chosen)]


def by_urgency(rows: Sequence[Row]) -> list[Response]:
    """Return the responses in the order in which they need an explanation.

    The responses to the latest key press come first if anything is unusual about them. Within each group, the order is
    that of `Verdict`, and slow responses precede others.
    """
    latest = rows[-1].sent_at if rows else 0

    def urgency(response: Response) -> tuple[bool, Verdict, bool, int]:
        is_news = response.sent_at == latest and response.verdict is not Verdict.OK
        return is_news, response.verdict, response.is_slow, response.sent_at

    responses = (response for row in rows for response in row.responses.values())
    return sorted(responses, key=urgency, reverse=True)


def selected_response(rows: Sequence[Row], selected: int | None) -> Response | None:
    """Return the response with this number, or else the most urgent one; None if there are no rows."""
    responses = by_urgency(rows)
    matching = [response for response in responses if response.number == selected]
    return next(iter(matching or responses), None)


def failures_of_request(rows: Sequence[Row], selected: Response) -> list[Response]:
    """Return the selected response, and then the other services' unusual responses to the same request."""
    row = next(row for row in rows if selected in row.responses.values())
    others = (response for response in by_urgency([row]) if response.number != selected.number)
    return [selected, *filter(is_unusual, others)]


def explained_responses(rows: Sequence[Row], selected: Response) -> list[Response]:
    """Return the `failures_of_request`, the most urgent response of each other service, and the other unusual ones."""
    first = failures_of_request(rows, selected)
    services = {response.service for response in first}
    explained = set(map(_gist, first))
    following = []
    for response in by_urgency(rows):
        if response.service not in services or (is_unusual(response) and _gist(response) not in explained):
            services.add(response.service)
            explained.add(_gist(response))
            following.append(response)
    # A second unusual response matters more than another service's ordinary one.
    return first + sorted(following, key=is_unusual, reverse=True)


def is_unusual(response: Response) -> bool:
    """Return whether a response is anything other than a prompt success."""
    return response.verdict is not Verdict.OK or response.is_slow


def _gist(response: Response) -> tuple[object, ...]:
    """Return a key that is equal for responses whose explanations would differ only in the client."""
    return response.service, response.operation, response.verdict, frozenset(response.values)
