"""Reports that leave the terminal: JUnit files and annotations for build servers, and pages for people.

Start with `cases` for the former and `page` for the latter; `trace` plays a run again for its page. They get results
that are already decided, and change no verdict.
The report in the terminal is in `playground.runs.reports.terminal`.

A comparison of designs starts in `comparison_table`. `comparison_rows` chooses and orders its rows, and
`comparison_layout` fits them into a terminal. `comparison_files` and `comparison_markdown` write its files.
"""
