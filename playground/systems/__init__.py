"""The systems, each in a package of its own; `playground.session.plugin.registry` finds them by name.

A package joins an algorithm to the playground: its settings, requests, questions, checks, faults and wording. Start
with `system.py` of `primary_backup`, the smallest. Systems do not import each other. What several need is in
`replicated` (logs), `store` (keys and values), `servers` (shutting down), `program` (users' programs, and TCP) and
`variables` (what users' servers hold). Nothing here knows the screen.
"""
