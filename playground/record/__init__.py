"""The record of a run, as frozen values. It is all that reports, comparisons and exported pages may read.

    run_record      `RunRecord`: the verdict, the checks, the metrics and the findings of one run
    overview        its measured part, which the dashboard also has for a run in progress
    service_record  one service's part; `Metric`, `ServiceFinding`, and the `Reporting` with which a system adds its own
    metrics         derives the labelled metrics
    findings        derives the impacts that a headline and a comparison must state
    figures         the totals of one service, in which None means "not measured"
    experience      the requests and outages of one service; `topics` divides them, and `request_stats` counts any group
    end_state       the servers at the last step
    fault_spans     when each fault was active; `fault_parts` has its effect on each node and link
    account         the script: its setup, its commands with their answers, and what its steps showed
    weaknesses      the documented weaknesses that explain failed checks
    real_clients    the clients that connected from outside

Four packages work on these values. Each imports only the earlier ones, so no cause or sentence can change a metric:

1. `measured` has what was down, and when.
2. `explain` gives those times their causes.
3. `incidents` relates them to the faults and the failed requests.
4. `words` makes labels and sentences of all that.

Nothing here observes a session; playground/meters does. Start with `run_record`.
"""
