"""Systems whose servers are a user's own code.

`maelstrom` hosts a class or a program that speaks Maelstrom's protocol. `program` runs an unchanged Python program in
virtual time, and `trio_program` one that is written for Trio. `variables` reads what their servers hold.
"""

# mypy: implicit-reexport
lazy from . import maelstrom, program, variables
