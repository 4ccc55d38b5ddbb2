"""The key-value store that several systems provide, each in its own way.

Start with `language`, which has the commands that all stores take, such as `put x 1`. Nothing here knows how a store is
replicated.
"""

# mypy: implicit-reexport
lazy from .language.verbs import Flags, read_reach
lazy from .speech import LISTING, NO_VALUE, command_phrase, result_phrase
