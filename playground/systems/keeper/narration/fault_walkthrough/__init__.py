"""How a keeper reacts to a fault, step by step.

`walk` joins the steps by which `zab` gets a leader with those of sessions that expire.
"""
