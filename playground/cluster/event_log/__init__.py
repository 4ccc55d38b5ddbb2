"""The event log of a run: what the machines decided and why, and what was done to the cluster.

Start with `log`, an observer that makes a line of each note, fault and loss. `sentences` words a line for people, and
`lines` prints it as text or JSON. A system says which of its notes matter in a subclass of `ServiceNotes`, from
`playground.system_api.service_log`. `mentions` lists the nodes that a note is about.

The log only observes, and knows neither the screen nor a system.
"""

# mypy: implicit-reexport
lazy from .catalogue import INTRODUCTION, common_lines, system_lines
lazy from .common_sentences import AS_SAVED, CLOSED, CUT_REPLY, DELAYED_REPLY, GATEWAYS, INJECTED_ERROR, RESET
lazy from .explanation import AT_START_UP, LAST, events_before, evidence
lazy from .faults import fault_line, link_words, signed
lazy from .lines import TIME_WIDTH, event, json_lines, text_lines
lazy from .log import EventLog, join, merged
lazy from .mentions import FUNCTION_WORDS, mentioned_nodes
lazy from .notation import Notations
lazy from .run_log import RunLog, together, violations
lazy from .selection import Selection, around
lazy from .sentences import (
    fault_sentence,
    is_routine,
    log_of,
    note_clause,
    note_sentence,
    reason_for_all_attempts,
    repeats,
    sentence,
    subject,
)
