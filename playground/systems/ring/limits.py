"""The ring's rows in the table of limits."""

from playground.io import Limit, size
from playground.systems.ring.language.spool import MOST_BYTES

LIMITS = (Limit("a file that `file put` stores", size(MOST_BYTES)),)
