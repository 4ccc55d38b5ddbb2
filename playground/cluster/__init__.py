"""A cluster while it runs, the commands that act on it, and its recording.

`session` is the one way to act on a cluster, and `assembly` builds its world from a spec. `commands` adds what a
command does beyond that, such as adding a node to all services, and `event_log` logs what happens. `recording` is the
file format of a run, `origin` holds its stored results, and `digest` identifies it.

Start with `session`. Nothing here imports a system, or knows what a scenario expects.
"""
