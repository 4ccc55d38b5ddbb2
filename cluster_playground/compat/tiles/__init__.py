"""The parts of `tui.tiles` that plug-ins for release 1.1.0 use, and that the dashboard no longer does.

`braille_band`, `calm_consensus` and `timers` draw as that release did. `band_calls` handles the names in
`tui.tiles.band` that now take different arguments.
"""
