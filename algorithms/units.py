"""The units of time. Every time in the simulator is a whole number of microseconds.

Sums of floats depend on their order, so times in seconds would make a run depend on how it was computed.
"""

from typing import Final

MS: Final = 1_000
SECOND: Final = 1_000_000

LONG_AGO = -(1 << 60)
"""An instant before all others. 0 is not one: the clocks of a cluster with a head start begin below it."""
