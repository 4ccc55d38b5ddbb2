"""Follows a request or an action through a running cluster, and tells what happens in steps.

Start with `walk`, which waits for what is to be followed. `follower` follows a request, `action` a service's reaction
to an action such as a kill, and `base` has what they share. `ending` ends a reaction with its outcome.
Each system words its own steps (see `playground.system_api.following`). Following changes no run.

Steps are not scripted: a system's tracer sees each turn of the real run. So the screen, the lessons and a script's
report show a new step without any change. To add one:

1. Find the tracer in the system's `narration/request_walkthrough.py` or `narration/fault_walkthrough`. The synod and
   primary-backup have theirs in `following.py`.
2. In its method `take(turn)`, find the decision with `notes(turn, RULE)`, and add the sentence with `trail.tell`.
   `trail.gather` makes one step for all nodes that do the same, and `trail.is_first` leaves out repetitions.
3. If no note tells of the decision yet, add a `Rule` to the algorithm, and return its note. That changes no digest.
4. Add a claim to the system's test, such as `test_raft_walk.py` or `test_ring_walks.py`. It reads the sentence, and
   compares it with the machines under random faults.
"""

# mypy: implicit-reexport
lazy from .action import ActionFollower
lazy from .ending import IDLE_TIMEOUT, LONGEST, SHORTEST, SHORTEST_WHILE_HINDERED
lazy from .follower import sample
lazy from .in_report import walks_in
lazy from .walk import Walk, replay
