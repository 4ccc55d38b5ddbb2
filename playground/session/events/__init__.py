"""The event log of a run: what the machines decided and why, and what was done to the cluster. The screen draws it."""
