"""The interface `Pane` of 0.2.0 and earlier, for the plug-ins that were written for it.

`cluster_playground.compat.moved` leads the old import paths here. Start with `pane`, which turns a `Pane` into a
`Display`, which draws the plug-in's widget inside its tile. The other modules hold what such a widget is given and
draws with. The screen uses none of them.
"""
