"""Writes runs and sweeps as HTML pages, and comparisons as JSON.

Start with `page`, which adds to a run's report what `trace` finds by repeating the run. `film` writes a page that plays
a run. All get results that are already decided, and change no verdict.

The reports themselves are documents, which `playground.report` and `playground.experiments` build.
"""
