"""How each system is shown. A system's package has all of that, and the rest of the screen imports none of them.

Start with `display`, the interface; `registry` finds a system's display by name. `primary_backup` is a short example,
and `usual` draws a system that has no picture of its own.
"""
