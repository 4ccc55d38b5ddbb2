"""Reports that leave the terminal: JUnit files and annotations for build servers, and pages for people.

Start with `cases` for the former and `page` for the latter; `trace` plays a run again for its page. They get results
that are already decided, and change no verdict.
The report in the terminal is in `playground.runs.reports.terminal`.

The table of a comparison leaves out minor differences. Lost writes, stale reads and failed checks always get a row,
since one such run proves that a design allows them. So does each "show" line. Balance and the busiest server get rows
if the designs differ in them.
"""
