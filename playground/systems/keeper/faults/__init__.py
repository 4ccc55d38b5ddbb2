"""The random faults and races of the keeper.

Start with `kinds`, the single faults that a run may draw for clients. `races` waits for the hard moments of Zab's
recovery, and strikes then. Both act through commands, so that they are recorded, and they check nothing.
"""
