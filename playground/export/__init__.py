"""Writes runs, sweeps and comparisons as files for people: HTML pages, and Markdown for comparisons.

Start with `page`, for which `trace` repeats a run. `comparison_files` and `comparison_markdown` write a comparison,
and `film` writes a page that plays a run. All get results that are already decided, and change no verdict.

The report of a single run in the terminal, Markdown, JSON and JUnit is in `playground.report`.
"""
