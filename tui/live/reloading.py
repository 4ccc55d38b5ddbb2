"""Loads a person's class again when its file changes, so that the same run can be watched with the new code."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

from playground.cluster import Session
from playground.config import hosting, is_hosted
from playground.debugger.time_travel import Chronicle
from playground.io import BadInput, read_text
from playground.model import Spec
from tui.live.live import LiveRun

INTERVAL = 0.5
"""Real seconds between two looks at the file."""


class ClassFile:
    """The file of a cluster's servers. `path` is empty if there is none."""

    def __init__(self, spec: Spec) -> None:
        self.path = hosting().class_file(spec) if is_hosted(spec) else ""
        self._content = b""
        self.has_changed()

    def has_changed(self) -> bool:
        """Since the last call. While an editor saves, the file may be missing or empty, which does not count."""
        before = self._content
        with suppress(OSError):
            self._content = Path(self.path).read_bytes() or before
        return self._content != before

    def reload(self, run: LiveRun) -> None:
        """Let all moments of the run be made by the new code. Raises BadInput, and then the old code stays.

        Commands that have become impossible are dropped, such as one about a message that is no longer sent.
        """
        run.update_branch()
        hosting().with_node(run.session.spec, self.path, read_text(self.path))
        run.branches.keyframes.kept.clear()
        for _, branch in run.branches.tree():
            trial = Session(run.session.spec, run.session.seed)
            for intervention in branch.interventions:
                trial.run_until(intervention.at)
                with suppress(BadInput):
                    trial.do(intervention.text)
            branch.interventions = tuple(trial.interventions)
            branch.seen = Chronicle()
        # Leaving the run notes its commands in the branch once more.
        run.session.interventions = list(run.branches.current.interventions)
