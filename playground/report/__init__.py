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
