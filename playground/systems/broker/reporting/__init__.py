"""What the broker adds to the record of a run, and so to every report and comparison.

    topics_and_groups  the `Reporting`: the metrics and the summary rows of topics and consumer groups
    group_incidents    builds a group's interruptions, lags and stalls from its history
    group_triggers     finds the action behind each
    group_sentences    words them, as events and as findings

Start with `topics_and_groups`.
"""
