"""A lesson's layout on a small screen, with the parameters that it had in release 0.8.0."""

from textual.geometry import Region

from tui.dashboard.picture import Viewpoint
from tui.views.lesson_layout import with_column


def on_a_small_screen(width: int, height: int, view: Viewpoint, story: int) -> dict[str, Region]:
    """The page beside the cluster, which now chooses the rows of its `story` itself."""
    return with_column(width, height, view)
