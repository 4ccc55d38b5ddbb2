"""Answers questions such as "leader(raft)", and evaluates the conditions that are made of them.

    evaluation          whether a condition holds, and the values that explain why
    inquiry             finds who answers a question, and answers those about the cluster's present state
    history_questions   answers those about the run so far, such as "outage(raft)"
    subjects            checks the nodes and services that a question names
    impossible          finds the conditions whose outcome no state can change
    unknown_names       finds groups and topics that a script's cluster will never have
    wrong_arguments     finds percentiles and kinds of recovery that no run can answer
    unit_mistakes       finds comparisons in the wrong unit, such as 0.99 for 99%
    asked_by_tests      the same questions as text in a Python test

Start with `evaluation`. Asking changes nothing. The steps that wait for a condition are in the package "steps".
"""
