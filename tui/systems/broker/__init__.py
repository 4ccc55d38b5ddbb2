"""The brokers on the screen.

`partitions` and `readers` read the machines. `tile` shares the room among the parts that draw them: the `table` of
partitions with its wires to the consumers, and the `replica_logs` of one partition.

Start with `display`, which is all that the rest of the screen knows, then read `tile`.
"""
