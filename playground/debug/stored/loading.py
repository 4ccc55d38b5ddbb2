"""Opens a run beside one that is being shown, as the console's `load` and `compare` do."""

from __future__ import annotations

from typing import NamedTuple

from playground.debug.stored.comparing import applicable, compare
from playground.debug.stored.telling import whole_account
from playground.debug.travel.sharing import stored_or_scenario
from playground.io.browser import hint
from playground.io.errors import BadInput
from playground.io.escaping import brief
from playground.runs.scenarios.scenario import Scenario
from playground.session.planted_bugs.mutation import planted_now
from playground.session.recording import Recording, Unplayable

NOT_SAVED = "not the saved run"


class Playable(NamedTuple):
    """`saved_run` has the lines of `whole_account` if the run has diverged, and is empty otherwise."""

    run: Recording | Scenario
    saved_run: tuple[str, ...] = ()


def playable(argument: str) -> Playable:
    """The run that an argument names, if it can be played in this process. Raises BadInput."""
    try:
        return _playable(argument)
    except Unplayable as error:
        raise BadInput(f"{error}" + hint('; "playground replay FILE" shows the saved results', "")) from None


def _playable(argument: str) -> Playable:
    found = stored_or_scenario(argument)
    if isinstance(found, Scenario):
        return Playable(found)
    run = found.recording
    if run.plant not in ("", planted_now()):  # A planted bug is in the whole process, and so in the shown run too.
        way = hint('"playground open FILE" opens it with that', "drop its file on the page to open it with that")
        raise BadInput(f'this run has the planted bug "{brief(run.plant)}"; {way}')
    divergence = compare(found)
    if divergence is None:
        return Playable(run)
    run, ending = applicable(run)
    return Playable(run, whole_account(found, divergence, ending))
