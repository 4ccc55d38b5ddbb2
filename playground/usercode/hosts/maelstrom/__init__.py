"""Servers that people write themselves, as a Python class or as a program in any language, and what checks them.

Start with `server`, the machine that stands in the world for a user's code, which `guests` runs. `client` makes the
requests of `workloads`, `checks` examines the results, and `system` joins the parts. `search` finds bugs without the
simulator's timing, and `rules` has what users state themselves. Nothing here knows which algorithm a user has written.
"""
