"""The main screen, the windows that show more of its cluster, and the controllers that open them.

Start with `main`, which only puts the view and the controllers together. `lesson` and `serving` are its variants with a
lesson and with real clients. The state of the cluster is not kept here, but in `tui.live`.

A lesson's keys are in `lesson_keys`, which uses `lesson_footer`, `lesson_yes_no` and `lesson_ending`.
"""
