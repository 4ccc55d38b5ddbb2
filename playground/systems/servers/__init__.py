"""What an operator can ask of the servers of several systems.

It has one command, `shut down`, in `language`; `speech` has the words for the connections that end then. It stands
apart because systems may not import each other, and it knows none of them.
"""

# mypy: implicit-reexport
lazy from .language.verbs import ShutDown, terminate
lazy from .speech import CONNECTIONS, ENDS
