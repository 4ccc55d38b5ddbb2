"""What a script may use. The engine enforces these; they stand apart, because it needs libraries that may be absent."""

MOST_STEPS = 20_000_000
"""Instructions of one script. A real server gets through about as many in a tenth of a second."""
MOST_SCRIPT_MEMORY = 64 << 20
"""Bytes of a server's interpreter, with all scripts that it has compiled."""
DEEPEST = 100
"""Levels of tables in a value that enters or leaves a script."""
