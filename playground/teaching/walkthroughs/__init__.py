"""Walkthroughs: chaos scripts that the lesson player steps through, with their comments as captions.

The script runs once, as in `playground run`. Its recording is then cut at the *stops*, and each part becomes a page of
a lesson in memory. Dividing the script's lines instead would change the run, because steps can overlap in time.

Start with `building`. `scripts.files.script_comments` decides which comments are captions, and `stops` places them in
the run or generates them. `questions` and `directives` read a caption's markup. `results` formats what the steps have
found, `panes` chooses what is drawn, and `ending` formats the run's report. `linked` builds the walkthrough of a link.
`unanswerable` serves the dashboard, when it saves a script.
"""

# mypy: implicit-reexport
lazy from .building import Walkthrough, walkthrough_of
lazy from .linked import linked_walkthrough
lazy from .session import WalkthroughSession
lazy from .unanswerable import without_unanswerable_questions
