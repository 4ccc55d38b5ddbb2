"""What `run` and `serve` write even if an error ends the run."""

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress
from functools import partial

from nodes.world import Unsimulable
from playground.checks import NotDone, write_histories
from playground.cluster import Crash, Origin, save
from playground.io import BadInput, Output, RunFailed, tell
from playground.report import seconds
from playground.runner import Run


def history_of(run: Run, not_done: tuple[NotDone, ...]) -> bytes:
    """The content of the file of `--history`."""
    return "".join(f"{line}\n" for line in write_histories(run.histories, not_done)).encode()


def how_to_repeat(error: RunFailed) -> str:
    """Return how to repeat a run that a bug has ended. A crashed run is first saved with its history and events."""
    from playground.debugger.saved_runs import keep_with_record

    if isinstance(error, Crash):
        with suppress(Exception):  # The bug may affect the replay too, and must still be reported.
            keep_with_record(error.recording)
    return error.again


@contextmanager
def saved_after_an_error(
    find_run: Callable[[], Run | None],
    files: Mapping[str, Output],
    origin_after: Callable[[Run, Exception], Origin],
    more: Mapping[str, Callable[[], None]] = {},
) -> Iterator[None]:
    """If the run cannot go on, write `--save` and `--history` up to that moment. `more` writes further files.

    `origin_after` creates the record. Invalid input writes nothing, so that the files of an earlier run remain.
    """
    try:
        yield
    except Exception as error:
        is_mistake = isinstance(error, BadInput) and not isinstance(error, Unsimulable)
        if not is_mistake and (run := find_run()) is not None:
            _write(run, files, partial(origin_after, run, error), more)
        raise


def _write(
    run: Run, files: Mapping[str, Output], origin: Callable[[], Origin], more: Mapping[str, Callable[[], None]]
) -> None:
    writers = {
        "--save": lambda: files["--save"].write(save(run.recording, origin()) + b"\n"),
        "--history": lambda: files["--history"].write(history_of(run, run.script.not_done())),
        **more,
    }
    for option in (name for name in writers if name in files):
        try:
            writers[option]()
        except Exception as error:  # The first error may have left the run in any state, and must still be told.
            tell(f"playground: could not write the {option} file: {error}")
        else:
            tell(f"playground: the {option} file contains the run up to {seconds(run.session.world.now)}")
