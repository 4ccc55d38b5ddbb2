"""Multi-Paxos as a system of the playground: its questions, checks and report.

Start with `system`, which adds the server of `algorithms.paxos` to what `playground.systems.replicated` has for every
replicated log: clients, commands and the checks of the store. `narration` has the wording. Nothing here knows Raft or
the screen.
"""
