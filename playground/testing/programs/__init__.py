"""From a user's program to a small failure that repeats. `playground test` and the marker `simulated` share this.

`setup` makes a scenario of what the user has said, and `rehearsal` fills in the rest from a run without faults.
`search` tries seeds, `shrinking` makes the first failure small, and `report` tells it.
"""
