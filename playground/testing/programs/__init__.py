"""From a user's program to a small failure that repeats. `playground test` and `pytest.mark.simulated` share this.

Start with `setup`, which makes a scenario of what the user has said; `rehearsal` fills in the rest from a run without
faults (`trial_run`), with `peers` and `elections` for programs that form a cluster.
`search` tries seeds and shrinks the first failure of each cause, and `report` tells it.

How a program runs inside a simulation is not here, but in `playground.systems.program`.
"""
