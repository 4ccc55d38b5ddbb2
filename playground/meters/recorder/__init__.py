"""The recorder of a session, which connects all meters to it. Recording changes no run.

    base         `Recorder`: the faults of a session, and what the clients of each service got
    service      `ServiceRecorder`: the meters of one service
    full         `FullRecorder`: keeps every request and history, and runs the checkers. Scripts and tests use it.
    live         `LiveRecorder`: has a bounded size, and runs only the cheap watchers. The dashboard and lessons use it.
    second_run   replays a session with a `FullRecorder`, when a condition needs what its own recorder has not kept
    traffic      messages and bytes by type, and lost packets by cause
    statistics   the totals of a whole run

Both modes give the same metrics, except for those that only the final checks know. The checks themselves are in
playground/checks. Start with `service`.
"""
