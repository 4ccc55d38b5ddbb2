"""A cluster while it runs: its specification, the commands that act on it, and its recording.

`session` is the one way to act on a cluster. `language` parses commands,
`events` logs what happens, `plugin` is the interface that every system implements, and `planted_bugs` breaks one rule
of an algorithm on purpose.

`recording` is the file format of a run. `table_conversion` converts a spec to the tables of a scenario and back, and
`set_option` applies the `KEY=VALUE` settings of `--set` by editing those tables. `variation` adds the settings that a
change implies, and `real_names` reads settings as the real systems spell them.

Start with `spec`, then read `session`. Nothing here imports a system, or knows what a scenario expects.
"""
