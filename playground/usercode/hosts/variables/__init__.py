"""Reads the variables of a user's server, whether that is a class, a Maelstrom program or a plain program.

`names` is the table of what people call Raft's variables. `reader` finds them in live objects, and runs in the server's
process. It passes on `copies`, which add up to a `reading`. `safety` checks Raft's guarantees on the readings.
"""

# mypy: implicit-reexport
lazy from . import names, safety
lazy from .copies import LONGEST_VALUE, Copier, Unreadable, copy_of, fields_of, shortened, value_of, written
lazy from .reader import Reader, as_data, fields_in, is_own_class, is_own_module, role_constants
lazy from .reading import VariableSnapshot
