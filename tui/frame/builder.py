"""The earlier place of `tui.capture.builder`, which the tests of other packages' panes import."""

from tui.capture.builder import Aim, take

__all__ = ["Aim", "take"]
