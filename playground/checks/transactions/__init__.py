"""Checks transactions by the cycles among their dependencies, as Elle does (Kingsbury and Alvaro 2020).

Start with `analysis`. `list_append` and `rw_register` derive the dependencies from what was read, `cycles` finds the
anomalies in that graph, and `levels` says which of them a consistency model forbids.

Nothing here knows a file format or a running cluster.

Some verdicts differ from Elle's. A history that no order of versions explains is invalid, even where Elle accepts
it. One with reads, but without dependencies or anomalies, is valid, while Elle calls it unknown.
"""
