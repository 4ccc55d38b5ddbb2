"""The command language, shared by the console, scenario files, lessons and recordings.

`parse` and `write` convert between text and values, `resolve` replaces selectors by names, and `faults_of` lists the
faults of a resolved command. Help is generated from `COMMANDS`, `SELECTORS`, `STEPS` and `QUESTIONS`.

The values themselves are in `playground.model`. Start with `grammar`, and then read `resolve`. Nothing here changes a
cluster; the session does.
"""

from playground.io.amounts import (
    read_duration,
    read_latency,
    read_share,
    read_size,
    write_duration,
    write_latency,
    write_share,
    write_size,
)
from playground.language.complete import complete
from playground.language.faults import faults_of
from playground.language.grammar import parse, parse_condition, parse_step
from playground.language.names import Names
from playground.language.resolve import affected_nodes, bind, resolve, resolve_node
from playground.language.table import COMMANDS, QUESTIONS, SELECTORS, STEPS
from playground.language.validity import names_of
from playground.language.write import write, write_condition, write_step, write_term, write_who
from playground.model.conditions import Condition, Term
from playground.model.forms import Form, Question
from playground.model.requests import verb_of
from playground.model.steps import Step, introduced
from playground.model.values import Ask, Command, Who

__all__ = [
    "COMMANDS",
    "QUESTIONS",
    "SELECTORS",
    "STEPS",
    "Ask",
    "Command",
    "Condition",
    "Form",
    "Names",
    "Question",
    "Step",
    "Term",
    "Who",
    "affected_nodes",
    "bind",
    "complete",
    "faults_of",
    "introduced",
    "names_of",
    "parse",
    "parse_condition",
    "parse_step",
    "read_duration",
    "read_latency",
    "read_share",
    "read_size",
    "resolve",
    "resolve_node",
    "verb_of",
    "write",
    "write_condition",
    "write_duration",
    "write_latency",
    "write_share",
    "write_size",
    "write_step",
    "write_term",
    "write_who",
]
