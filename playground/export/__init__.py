"""Writes runs and sweeps as HTML pages, and comparisons as JSON.

Start with `page`, which adds to a run's report what `trace` finds by repeating the run. `film` writes a page that plays
a run. All get results that are already decided, and change no verdict.

The reports themselves are documents, which `playground.report` and `playground.experiments` build.
"""

# mypy: implicit-reexport
lazy from .comparison_json import as_json, diff_as_json
lazy from .film.packing import CELLS_SCRIPT, packed
lazy from .film.page import render_film_page
lazy from .film.server import ScreenServer
lazy from .page import Chapter, chapter, document_page, render_report_page, sweep_page
lazy from .trace import RunTrace
