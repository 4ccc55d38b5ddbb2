"""Opens a run beside one that is being shown, as the console's `load` and `compare` do."""

from typing import NamedTuple

from playground.cluster import Origin, Recording, Unplayable
from playground.debugger.saved_runs.comparing import applicable, compare
from playground.debugger.saved_runs.telling import whole_account
from playground.debugger.sharing import stored_or_scenario
from playground.io import BadInput, brief, hint
from playground.scripts.files import Scenario
from playground.system_api import planted_now

NOT_SAVED = "not the saved run"


class Playable(NamedTuple):
    """`saved_run` has the lines of `whole_account` if the run has diverged, and is empty otherwise."""

    run: Recording | Scenario
    saved_run: tuple[str, ...] = ()
    origin: Origin | None = None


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
        return Playable(run, origin=found.origin)
    run, ending = applicable(run)
    return Playable(run, whole_account(found, divergence, ending), found.origin)
