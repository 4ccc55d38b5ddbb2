"""Checkers of histories, and what the checkers of all systems share.

`histories` reads and writes histories, `models` says what their operations mean, and the modules here decide whether
a history is linearizable and show why not. Nothing here needs a running cluster.

Start with `linearizability`. `verdict` has the result of any check, `evidence` what it has seen, and `decision` the one
rule that makes a pass of them.
"""
