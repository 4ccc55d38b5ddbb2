"""The ring store as a system of the playground: its commands, questions, checks and report.

Start with `system`, which builds the machines of `algorithms.ring` and names the other parts. `lookup` finds the table
and the copies of a key in a world, and `movement` counts what a change of members moves.
`holders` reads who holds what, and `narration` has the wording.
Nothing here knows another system's package or the screen.
"""

# mypy: implicit-reexport
lazy from .checks.translator import plain
lazy from .language.files import returned
lazy from .language.spool import spool_of
lazy from .language.verbs import GetFile, PutFile
lazy from .lookup import deleted_keys, store_of, table
lazy from .movement import NAMED, Change, Relocation, copies_of, divisor, shares_of
lazy from .narration.event_log import RingLog, Written
lazy from .narration.eviction import Countdown
lazy from .narration.member_change import MembershipChange
lazy from .state import RingState
lazy from .workload import unpadded
