"""What the load balancer adds to the command language.

Start with `forms`, which declares the questions and selectors for grammar, help and completion, and imports no
algorithm. `questions` has the answers, which must not change the run. The balancer has no commands of its own.
"""
