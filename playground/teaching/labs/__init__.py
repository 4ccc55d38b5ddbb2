"""Graded exercises in which people write the servers themselves."""
