"""Reports that leave the terminal: JUnit files and annotations for build servers, and pages for people.

Start with `cases` for the former and `page` for the latter. Both get results that are already decided, and change no
verdict. The report in the terminal is in `playground.runs.reports.terminal`.
"""
