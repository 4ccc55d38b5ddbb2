"""The exceptions that end a run of the search early."""

from playground.checks import Finding


class Broken(Exception):
    """Raised by the step in which a check fails. `cause` tells two failures of one check apart, where that is known."""

    def __init__(self, check: str, finding: Finding, cause: str = "") -> None:
        self.check = check
        self.finding = finding
        self.cause = cause


class Stuck(Broken):
    """Raised when a cluster without faults has not got somewhere in time."""


class Endless(Broken):
    """Raised when servers pass a message on without end."""


class Abandoned(Exception):
    """Raised when a run cannot go on, although no check has failed. Its text is a clause that says why."""
