"""Answers the dashboard's question "what if" from two records: the user's run, and one with other settings.

Start with `contrast`, which finds their differences. `sentence` states the gravest.
"""

# mypy: implicit-reexport
lazy from .contrast import Contrast, Difference, Topic, most_paused_group, outages_of, pauses_of
lazy from .sentence import amounts_of, sentence_of
