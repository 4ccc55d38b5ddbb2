"""Scenarios under many seeds, on every core or on many machines, and the store that keeps their results.

Start with `sweep`, which hands out the seeds, and `batch`, which is what a worker does with them. `mix` chooses each
seed's profile of faults, and `outcomes` groups the failures by cause. `untouched` finds what a comparison can skip.

The results must not depend on how many workers there are, or on which of them gets a seed.
"""
