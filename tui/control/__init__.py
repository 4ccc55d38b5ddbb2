"""The controllers of the main screen. Each has one concern, and the actions of the keys that belong to it.

Start with `controls`, which makes them and finds the one for a key, then read `faults`, a short example. A controller
changes the cluster only by commands of the language, so that every change is recorded. It knows the view only through
the interface in `view`.
"""
