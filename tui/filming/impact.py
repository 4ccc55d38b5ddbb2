"""The dashboard's impact table as data for an exported page, which has room for every row and every fact."""

from __future__ import annotations

from typing import Any

from playground.report import Fact
from tui.dashboard.cost_rows import count_rows, rows_so_far
from tui.dashboard.cost_table import NO_REQUESTS, TONE_OF_TOTAL, marked_row, tone_of, wordings_of
from tui.dashboard.picture import Picture


def impact_table(picture: Picture) -> dict[str, Any]:
    """Return the table of a picture's run as JSON. A cell is a list of texts, each with its tone."""
    services = picture.view.tiles
    count = count_rows(picture.run)
    rows = rows_so_far(picture.run, services, count) if count else []
    worst = marked_row(rows)

    actions = []
    for row in rows:
        cells = [[_fact(fact) for fact in row.cells[service]] for service in services]
        actions.append({"at": row.time.start, "name": row.names[0], "isWorst": row is worst, "cells": cells})
    headings = [picture.heading(service)[0] for service in services]
    totals = [_totals(picture, service) for service in services]
    return {"headings": headings, "actions": actions, "totals": totals}


def _fact(fact: Fact) -> tuple[str, str]:
    return fact.wordings[0], tone_of(fact)


def _totals(picture: Picture, service: str) -> list[tuple[str, str]]:
    totals = picture.totals(service)
    if totals is None:
        return [(NO_REQUESTS, "none")]
    longest_wording = next(wordings_of(totals))
    return [(text, TONE_OF_TOTAL[label]) for label, text in longest_wording]
