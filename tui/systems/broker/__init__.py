"""The brokers on the screen.

`partitions` and `readers` read the machines, and `hand_overs` finds what the faults have changed. A calm `tile` has
the `lanes`. Any other shares its room among the `table` of partitions with its wires to the consumers, and the
`replica_logs` of one partition.

Start with `display`, which is all that the rest of the screen knows, then read `tile`.
"""
