"""Tools that run a cluster many times: to compare settings, to find a failure, and to make it small.

An `experiment` runs variants under the same seeds, and keeps their records. `during_faults` measures them over a common
time, and `significance` decides which differences are real. Three packages present such records: `compare` puts
configurations side by side, `each_fault` finds the single failures that take a cluster down, and `blame` finds the
faults that an impact needs.

`sweeps` tries many seeds, `model_checking` tries every order of events, and `shrinking` reduces a failure. `own_nodes`
is the fast random search of a user's class. Both searches repeat what they find through a `director`. `hunt`,
`kill_matrix` and `coverage` measure how well this works. `placement` compares ways to place keys.

Start with `experiment`, or with `sweeps`. Nothing here imports a system.
"""
