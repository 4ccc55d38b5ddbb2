"""The Trio host. Trio decides when the world runs, never what happens in it.

Start with `host`, whose conductor runs the world while tasks wait for it (`waiters`). `clock` makes Trio's time the
world's, and `batches` makes the order of tasks repeatable. A node's tasks follow its pauses (`lives`) and its clock
(`deadlines`). Nothing here knows a system.
"""

from nodes.host.clock import Pace, SteppingClock
from nodes.host.host import Host, open_host
from nodes.host.waiters import Stuck

__all__ = ["Host", "Pace", "SteppingClock", "Stuck", "open_host"]
