"""Tools that explain a run after it has happened.

`time_travel` goes back in time, `why` finds the causes of an event, and `sequence` draws the messages between nodes.
`saved_runs` compares a stored run with its replay, and `sharing` converts a run to a script, a line or a link.
`replicas` follows one key for a lesson.

Start with `time_travel`, whose keyframes the others use. Nothing here imports a system.
"""
