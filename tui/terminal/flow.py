"""Decides when a terminal is ready for another frame, so that output never piles up on a slow link.

The buffers between here and the terminal can hold many seconds, above all with SSH, and only the terminal knows what
has arrived. So it is asked where its cursor is: the answer acknowledges everything before the question. For a terminal
that does not answer, the speed of the link is estimated from writes that block.
"""

from __future__ import annotations

from collections import deque

QUESTION_EVERY = 2_000
"""Bytes."""
BACKLOG = 0.4
"""The unacknowledged bytes may be as many as the terminal has taken in this many seconds."""
RESPONSE_TIMEOUT = 10.0
"""Seconds after which an answer counts as lost."""

BLOCKED = 0.08
"""A write that takes longer than this many seconds has found the system's buffer full."""
SHARE = 0.6
"""The share of the estimated speed that is used, so that the buffer empties."""
SLOWEST = 4_000
"""The fewest bytes per second."""
RECOVERY = 20.0
"""Seconds after which that limit has doubled. It then rises quickly, in case the terminal was only held up."""


class Flow:
    """Times are seconds of a monotonic clock. `written` and `answered` may be called by one other thread each."""

    def __init__(self) -> None:
        self.is_answering = False
        self._sent = self._written = 0
        self._unasked = QUESTION_EVERY
        self._questions: deque[tuple[float, int]] = deque()
        """When each open question was sent, and how many bytes it acknowledges."""
        self._answers: deque[tuple[float, int]] = deque(maxlen=200)
        self._blocked: tuple[float, int] | None = None
        """When the last write that blocked has ended, and how much was written by then."""
        self._limit: tuple[float, float] | None = None
        """Since when the speed is limited, and to how many bytes per second."""
        self._next_frame = 0.0

    @property
    def awaits_answer(self) -> bool:
        """Whether an answer is on its way, which would otherwise end up in the shell."""
        return self.is_answering and bool(self._questions)

    def sent(self, size: int, now: float) -> None:
        """Bytes were handed to the thread that writes."""
        self._sent += size
        self._unasked += size
        if self._limit is not None:
            since, speed = self._limit
            growth = 2 ** min(30.0, ((now - since) / RECOVERY) ** 3)
            self._next_frame = max(self._next_frame, now) + size / (speed * growth)

    def written(self, size: int, began: float, now: float) -> None:
        """The system has taken them."""
        self._written += size
        if now - began < BLOCKED:
            return
        if self._blocked is not None and now - self._blocked[0] < 3:  # The buffer was full at both ends of this time.
            speed = (self._written - self._blocked[1]) / (now - self._blocked[0])
            self._limit = now, max(SLOWEST, SHARE * speed)
        self._blocked = now, self._written

    def asks(self, now: float) -> bool:
        """Whether a question is due. It then counts as sent. A terminal that ignores the first one gets no other."""
        if self._unasked < QUESTION_EVERY or (self._questions and not self.is_answering):
            return False
        self._questions.append((now, self._unasked))
        self._unasked = 0
        return True

    def answered(self, now: float) -> None:
        """The terminal has answered the oldest question."""
        if self._questions:
            self.is_answering = True
            self._answers.append((now, self._questions.popleft()[1]))

    def is_ready(self, now: float) -> bool:
        """Whether a frame would be shown soon."""
        if self._written < self._sent:
            return False
        questions = self._questions.copy()
        if questions and now - questions[0][0] > RESPONSE_TIMEOUT:
            self.is_answering = False
        if not self.is_answering:
            return now >= self._next_frame
        taken = sum(size for at, size in self._answers.copy() if now - at < BACKLOG)
        return sum(size for _, size in questions) <= taken
