"""Keeps the story of a found run in its recording, so that it can be shown without the code."""

import msgspec
from msgspec.structs import replace

from playground.cluster import PackedLines, Recording, StoredRun, save
from playground.config import is_hosted
from playground.debugger.saved_runs import origin_of
from playground.experiments.failure_description import FailureDescription
from playground.io import BadInput

WHAT = "the story of the found run"


def save_with_story(recording: Recording, told: FailureDescription, recipe: str = "") -> bytes:
    """The content of the file."""
    story = PackedLines.of([msgspec.json.encode(told)])
    return save(recording, replace(origin_of(recording), story=story, recipe=recipe))


def story_of(stored: StoredRun | None) -> FailureDescription | None:
    """None if no search found the run, one of an earlier release did, or the story was too large. Raises BadInput."""
    if stored is None or stored.origin.story is None or stored.origin.story.omitted:
        return None
    try:
        told = msgspec.json.decode(stored.origin.story.content(WHAT), type=FailureDescription)
    except msgspec.DecodeError, RecursionError:
        raise BadInput(f"{WHAT} is damaged") from None
    if not is_hosted(stored.recording.spec) or told.servers != stored.recording.spec.nodes:
        raise BadInput(f"{WHAT} is about other servers than the run")
    return told
