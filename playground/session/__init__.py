"""A cluster while it runs: its specification, the commands that act on it, and its recording.

`session` is the one way to act on a cluster. `language` parses commands,
`events` logs what happens, `plugin` is the interface that every system implements, and `planted_bugs` breaks one rule
of an algorithm on purpose. `variation` changes settings, and `real_names` reads them as the real systems spell them.

Start with `spec`, then read `session`. Nothing here imports a system, or knows what a scenario expects.
"""
