"""The body of `playground docs`: the parts of the reference that are generated from the code.

Start with `tables`, which puts the pages together. The facts stay where they are enforced: a limit, a setting or an
option is only read here, so that the reference cannot disagree with the program.
"""
