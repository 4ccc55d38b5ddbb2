"""Builds the walkthrough of a script that a link carries, within the limits for a stranger's script."""

from collections.abc import Sequence

from msgspec.structs import replace

from playground.debugger.sharing import kept_copy, opened_link
from playground.teaching.walkthroughs.building import Walkthrough, walkthrough_of

NOTICE = "This walkthrough comes from a link. Its sender wrote the captions."


def linked_walkthrough(
    packed: str,
    *,
    seed: int | None = None,
    settings: Sequence[str] = (),
    profile: str | None = None,
    keeps_copy: bool = False,
) -> Walkthrough:
    """Return the walkthrough for the value of `#script=`. Raises BadInput with the reason for a rejection.

    `seed`, `settings` and `profile` are the reader's options. With `keeps_copy`, the script is saved for the command
    that prints the full report.
    """
    with opened_link(packed, settings) as script:
        walkthrough = walkthrough_of(
            script.text,
            script.name,
            seed=script.seed if seed is None else seed,
            settings=script.settings,
            profile=profile,
            typed=kept_copy(script) if keeps_copy else "",
        )
    if not walkthrough.has_own_text:
        return walkthrough
    return walkthrough._replace(lesson=replace(walkthrough.lesson, notice=NOTICE))
