"""What the parts of the ring's protocol invariants share."""

from collections.abc import Callable

from playground.checks import Amnesia


class Part:
    """The invariants of one protocol of the ring. `RingInvariants` passes it the turns that concern it."""

    def __init__(self, amnesia: Amnesia, broken: Callable[[str, str, str], None]) -> None:
        self.amnesia = amnesia
        self.broken = broken
        self.begin()

    def begin(self) -> None:
        """Set up the part's own records."""
