"""Scenarios under many seeds, on every core or on many machines, and the store that keeps their results."""
