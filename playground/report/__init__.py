"""A run's result in the forms that people and programs read.

`report` builds a `RunReport`, with the answer and the results. These modules present it; start with `document`:

    document        the report for people, with the tables and drawings of `sections`, in any format of playground/text
    json_report     the report for programs
    junit           test cases and annotations for build servers

These modules provide its content:

    results         the measured part, which the dashboard also builds for a run in progress
    incident        divides the run into steps, at the `step_times`; `moves_by_step` and `lingering` find the causes
    phases          the requests that were sent in each step, which `phase_table` formats
    outage_table    a row for each incident; `request_notes` quotes the errors
    timeline        the steps and events, with `step_events`, `step_labels`, `leader_notes` and `moments`
    client_recovery when the clients were back to normal
    summary         the rows at the end, with a column for each service
    headline        the opening sentences, with the findings on each service and the outcomes of changes
    check_entries   the checks and steps that failed; `shown_blocks` has what the script prints
    strips          the diagram of faults and outages over time; a page has `plots` in its place
    holdings_table  the distribution of data
    figure_table    the table of all metrics, for -v and for sweeps
    sentences       the remaining sentences

Its only input is a `RunRecord`. playground/export adds a replay for a page.
The dashboard's report is in playground/live_report.
"""

# mypy: implicit-reexport
lazy from .check_entries import CheckEntry
lazy from .cost_cells import TOO_EARLY, Fact, Present, Quantity, cell_of, downtime_text
lazy from .document import MARKS, assumption_list, caveats, print_report, remarks, run_document
lazy from .figure_table import COPIED_KEYS, Spread, sweep_rows
lazy from .headline import broken_checks, closing_words, lasting_harm, measured_sentences
lazy from .holdings_table import HoldingHistory, by_hand_words, change_of, developments
lazy from .incident import Step, steps_of
lazy from .json_report import as_json, lanes_json, plain, report_facts, reports_as_json
lazy from .junit import Case, Suite, annotate, as_junit_xml, complaint_of, suite_of
lazy from .lanes import MEANINGS, MOST_LANES, Ink, Panel, Row, Sign, Span, as_text, paint_lanes, window_of
lazy from .phases import Phase, PhaseRow, fault_windows, phase_during, rebalance_windows
lazy from .plots import fault_lanes
lazy from .report import RunReport, RunReports, report_of
lazy from .results import results_of
lazy from .sections import (
    GROUPS,
    OVER_TIME,
    SUMMARY,
    event_section,
    lanes_drawing,
    outage_section,
    part_section,
    phase_section,
    result_sections,
    summary_section,
)
lazy from .sentences import (
    brief_lines,
    check_lines,
    seconds,
    size_line,
    summary_lines,
    tally,
    unserved_line,
    verdict_line,
)
lazy from .setup_lines import setup_blocks
lazy from .shown_blocks import blocks_to_show
lazy from .step_times import boundaries_of
lazy from .strips import Strips, histories_of, names_of_strips
lazy from .summary import summary_grid
lazy from .timeline import Entry, entries_of
