"""Redis' protocol in front of any key-value store.

Start with `gateway`. It reads requests with `resp`, and `commands` turns each into one of the `plans`, whose steps the
store's own client carries out. Only `on_ring` and `on_log` know which store that is. A whole Redis, with lists and
scripts, is `playground.protocols.redis_server`.
"""

# mypy: implicit-reexport
lazy from .gateway import ERRORS, LONGEST_NOTE, PRELIMINARY, injected, note_unserved
lazy from .intake import POLLS, note_reply
lazy from .leases import LockRecipes
lazy from .resp import Refusal, RequestReader, encoded, inline_words
