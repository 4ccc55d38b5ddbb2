"""Exhaustive search: every order of events in a small world, with the machines that also run in the playground."""
