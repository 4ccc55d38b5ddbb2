"""The systems, each in a room of its own; `playground.session.plugin.registry` finds them by name.

A room contains everything specific to its system: settings, machines, requests, questions, judges and wording.
"""
