"""A live run in words, for the screen and the lessons.

    live        how each service is doing, and what has happened
    captions    commands, conditions and steps as English sentences
    follow      the steps of a walkthrough, for a request or a fault
    console     carries out a typed line, and says what happened
    opening     the moment at which a scenario is first shown

Start with `live`. Nothing here draws, and only `console` changes the cluster.
"""

# mypy: implicit-reexport
lazy from . import follow
lazy from .captions.answers import answer_caption, answer_words, step_answer
lazy from .captions.commands import caption, command_clause, is_operation, sentence
lazy from .captions.conditions import condition_clause
lazy from .captions.naming import Naming
lazy from .captions.progress import captions_so_far, unmet_caption
lazy from .captions.steps import Caption, step_captions
lazy from .console import Answer, answer_to, before_result, carry_out
lazy from .live.actions import action_line, action_lines
lazy from .live.episode import MOST_ACTIONS
lazy from .live.monitor import Monitor
lazy from .live.outcome import Account, Outcome, Sign, Totals
lazy from .live.service_monitor import ServiceMonitor
lazy from .live.steps import NextStep, coming_step, command_words
lazy from .opening import Opening, opening_of
