"""Checks transactions by the cycles among their dependencies, as Elle does (Kingsbury and Alvaro 2020)."""
