"""What the screen remembers of a run, beyond the cluster's present state.

Start with `log`, which keeps the events. `tree` reads one machine for the inspector. These modules only observe:
they change no run, and know no widget.
"""
