"""Runs a cluster while the screen shows it.

Start with `live`, which is one such run; `runs` creates them. The world advances between frames, in the screen's own
thread (`driver`, `world_runner`, `pump`), as far as `pacing` allows.

Nothing here knows Textual or draws. The pace decides when an event is seen, never what happens.
"""
