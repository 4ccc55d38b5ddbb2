"""The command language, shared by the console, scenario files, lessons and recordings.

`parse` and `write` convert between text and values, `resolve` replaces selectors by names, and `faults_of` lists the
faults of a resolved command. Help is generated from `COMMANDS`, `SELECTORS`, `STEPS` and `QUESTIONS`.

Start with `values`, then read `grammar` and `resolve`. Nothing here changes a cluster; the session does.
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
from playground.session.language.complete import complete
from playground.session.language.conditions import Condition, Term
from playground.session.language.faults import faults_of
from playground.session.language.grammar import parse, parse_condition, parse_step
from playground.session.language.names import Names
from playground.session.language.requests import verb_of
from playground.session.language.resolve import affected_nodes, bind, resolve, resolve_node
from playground.session.language.steps import Step, introduced
from playground.session.language.table import COMMANDS, QUESTIONS, SELECTORS, STEPS
from playground.session.language.validity import names_of
from playground.session.language.values import Ask, Command, Who
from playground.session.language.write import write, write_condition, write_step, write_term, write_who
from playground.session.plugin.forms import Form, Question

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
