"""The systems, each in a package of its own; `playground.session.plugin.registry` finds them by name.

A package contains everything specific to its system: settings, machines, requests, questions, checkers and wording.
"""
