"""Shrinking: from a long run that breaks a check to a small scenario that does, whatever its seed.

Start with `shrinker`, which has the loop: `edits` proposes a smaller recording, `attempt` plays it, and `best` keeps it
if it fails in the same way. A candidate is an ordinary recording, so nothing here imports a system.
`script_lines` is for a chaos script in which only an expectation fails.
"""

# mypy: implicit-reexport
lazy from .attempt import play
lazy from .best import Player
lazy from .edits import REQUESTS, WHOLE_FAULTS, command_of, whole_faults
lazy from .halving import stretches
lazy from .script_lines import fewest_lines, first_failed_line
lazy from .shrinker import Shrinker
