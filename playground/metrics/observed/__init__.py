"""A session with the checkers and meters that watch it. They change no run.

    checked_session   the session, with its checks and figures so far
    checked_service   the history and the checkers of one service
    second_run        plays a bare session again with all of these, when a condition asks about its past
    traffic           messages and bytes by type, and lost packets by cause
    statistics        the totals of a whole run

Start with `checked_session`. The checks themselves are in playground/checks.
"""
