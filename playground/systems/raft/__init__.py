"""Raft as a system of the playground: its checks, its races, and what a person sees of it.

Start with `system`, which adds the server of `algorithms.raft` to what `playground.systems.replicated` has for every
replicated log: clients, commands and the checks of the store. `narration` has the wording. Nothing here knows Paxos or
the screen.
"""

# mypy: implicit-reexport
lazy from .state import backers
