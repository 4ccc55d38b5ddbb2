"""TCP as Linux has it, for the services of the production cluster.

Loss becomes delay, later messages wait, a short cut is survived, and a process that ends closes its connections. Start
with `transport`, which opens and ends connections. A `socket` is one end of one, and `recovery` decides when a packet
is sent again. `algorithms/connections.py` is what machines see of it.
"""
