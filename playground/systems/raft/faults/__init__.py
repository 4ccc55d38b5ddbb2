"""The races of Raft.

Start with `races`, which stages the hard moments of the protocol with the steps in `staging`. They act through
commands, so that they are recorded, and check nothing. The single faults of a log are in
`playground.systems.replicated.faults`.
"""
