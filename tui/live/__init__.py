"""Runs a cluster while the screen shows it.

Start with `live`, which is one such run; `runs` creates them. The world advances between frames, in the screen's own
thread (`pump`, `driver`), as far as `pace` and `pacer` allow.

Nothing here knows Textual or draws. The pace decides when an event is seen, never what happens.
"""
