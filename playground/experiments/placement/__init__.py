"""`playground placement`: compares ways to place keys on nodes, by what moves and how even the load is.

Start with `comparison`, which measures; `report` words the result. The ways themselves are in `algorithms.placement`.
Nothing here needs a cluster.
"""

# mypy: implicit-reexport
lazy from .comparison import Answer, Question, answer, chosen
lazy from .report import as_json, print_plots, print_table
lazy from .share import moved
