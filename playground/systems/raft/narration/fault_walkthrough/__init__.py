"""How Raft reacts to a fault, step by step.

`walk` joins the steps of the `election` and of the `log_repair`; `servers` says who leads and who has a majority.
"""
