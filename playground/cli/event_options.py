"""The options that say which events of a run to print or to write."""

import re

import msgspec

from playground.io import BadInput, read_duration

FILE = "--events-to"


class EventOptions(msgspec.Struct, frozen=True):
    """`shown` events are printed, and `file` gets them as JSON lines. `only` and `around` choose among them.

    The file has every chosen event in full. Print has routine only with `routine`, and rule ids and message numbers
    only with `ids`.
    """

    shown: bool = False
    file: str | None = None
    only: str | None = None
    around: str | None = None
    routine: bool = False
    ids: bool = False

    @classmethod
    def typed(
        cls,
        events: str | None,
        file: str | None,
        only: str | None,
        around: str | None,
        routine: bool = False,
        ids: bool = False,
    ) -> EventOptions:
        """From the command line. Rule ids have dots and partitions have slashes, so neither alone makes a file."""
        if events and re.search(r"^\.{0,2}[/\\]|\.(jsonl?|ndjson|log|txt)$", events):
            if file is not None:
                raise BadInput(f"--events and {FILE} both specify an output file; use only one of them")
            return cls(False, events, only, around, routine, ids)
        return cls(events is not None, file, ",".join(filter(None, (events, only))) or only, around, routine, ids)

    @property
    def wanted(self) -> bool:
        return self.shown or self.file is not None

    def check(self) -> None:
        """Raise BadInput if the options make no sense together."""
        for option, value in (("--only", self.only), ("--around", self.around)):
            if value is not None and not self.wanted:
                raise BadInput(f"{option} requires --events or {FILE} FILE")
        for option, is_given in (("--routine", self.routine), ("--ids", self.ids)):
            if is_given and not self.wanted:
                raise BadInput(f"{option} requires --events")
        if self.around is not None:
            self.time()

    def time(self) -> int:
        """How far from the first violation an event may be, microseconds."""
        time = read_duration(self.around or "")
        if time < 0:
            raise BadInput(f"--around must be a non-negative duration such as 2s, not {self.around}")
        return time


NO_EVENTS = EventOptions()
