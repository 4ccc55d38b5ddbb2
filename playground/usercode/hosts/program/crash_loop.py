"""Tells a program that can never start again from one that a supervisor's restart helps.

It can never start if, three times in a row, it reads a file of its node and crashes in the same way, without having
talked to anybody. A program that reads the time of day and then gives up on purpose may be waiting for a lease, so it
is started again.
"""

from collections.abc import Sequence

from playground.usercode.hosts.program import calls

ATTEMPTS = 3
CONTACT = frozenset((calls.Connect, calls.Packet, calls.Accepted, calls.StillInUse, calls.Request, calls.Piped))


class CrashLoop:
    """Counts the starts in a row that read a file of the node, and then crash alike without any contact with others.

    No peer and no healing can change how such a start ends. Time can, if it `may_be_early`.
    """

    def __init__(self) -> None:
        self._file: calls.Opened | None = None
        """The last one that the current start has read."""
        self._has_contact = False
        self._failure = ""
        self._count = 0
        self._starts = 0

    def start(self) -> None:
        self._file = None
        self._has_contact = False
        self._starts += 1

    def take(self, news: Sequence[calls.News], made: Sequence[calls.Call]) -> None:
        for message in () if self._has_contact else (*news, *made):
            if type(message) in CONTACT or (type(message) is calls.Exit and message.may_be_early):
                self._has_contact = True
                self._count = 0
            elif type(message) is calls.Opened and message.reads:
                self._file = message
            elif type(message) is calls.Store and self._file is not None:
                self._count = 0  # It may get further with each start.

    def end(self, failure: str) -> calls.Opened | None:
        """Returns the file if this was such a start."""
        file = self._file if failure and not self._has_contact else None
        earlier = self._count if failure == self._failure else 0
        self._failure = failure
        self._count = earlier + 1 if file else 0
        return file

    @property
    def is_suspected(self) -> bool:
        """Whether the next start is worth waiting for."""
        return 0 < self._count < ATTEMPTS and self._starts < 2 * ATTEMPTS

    @property
    def is_certain(self) -> bool:
        return self._count >= ATTEMPTS
