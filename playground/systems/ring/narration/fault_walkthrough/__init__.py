"""How a ring store reacts to a fault or a change of members, step by step.

`walk` joins the steps of `suspicion` (SWIM), `hints` (hinted handoff), `moves` (a new ring) and
`repair` (anti-entropy).
"""
