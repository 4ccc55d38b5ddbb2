"""The earlier place of `tui.capture.log`, which the tests of other packages' panes import."""

from tui.capture.log import ScreenLog

__all__ = ["ScreenLog"]
