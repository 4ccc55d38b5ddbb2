"""How the brokers and their consumer groups react to a fault or a request, step by step.

`walk` joins the steps of the `controller`, of the `replicas`, and of a `rebalance`; `waiting` says what is still open.
"""
