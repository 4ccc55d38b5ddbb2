"""What is typed for a program: the lines of its file, and then writes that are made from templates."""

from collections import deque
from collections.abc import Iterable

from playground.usercode.hosts.program.calls import Launch

KEY = "{key}"
VALUE = "{value}"
KEYS = 2


class Keyboard:
    """That of one node. Times are microseconds since the beginning of the run."""

    def __init__(self, launch: Launch) -> None:
        self._launch = launch
        self._file = deque[bytes]()
        self._templates = deque(launch.typed)
        self._nodes = [*dict.fromkeys((*launch.addresses, launch.node))]

    def rewind(self) -> None:
        """Each start of the program gets the whole file, whose first lines may tell it who it is."""
        self._file = deque(self._launch.input.splitlines() if self._launch.has_terminal else ())

    @property
    def is_in_file(self) -> bool:
        return bool(self._file)

    @property
    def has_more(self) -> bool:
        return bool(self._file or self._templates)

    def pause(self, now: int) -> int:
        return max(self._launch.write_gap, self._launch.typing_start - now)

    def next_line(self, now: int) -> bytes:
        if self._file:
            return self._file.popleft()
        self._templates.rotate(-1)
        return self.filled(self._templates, now)[-1].encode()

    def filled(self, templates: Iterable[str], now: int) -> tuple[str, ...]:
        """The value is a number, which is valid with quotes and without.

        It follows from the time and the node, so that it does not repeat after a restart.
        """
        step = now // self._launch.write_gap
        value = step * len(self._nodes) + self._nodes.index(self._launch.node) + 1
        return tuple(text.replace(KEY, f"k{step % KEYS + 1}").replace(VALUE, str(value)) for text in templates)
