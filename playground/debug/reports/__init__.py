"""Reports that leave the terminal: JUnit files and annotations for build servers, and pages for people.

Start with `cases` for the former and `page` for the latter; `trace` plays a run again for its page. They get results
that are already decided, and change no verdict.
The report in the terminal is in `playground.runs.reports.terminal`.
"""
