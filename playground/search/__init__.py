"""Tools that look for a failure in many runs, and make it small.

`sweeps` tries many seeds, `model_checking` tries every order of events, and `shrinking` reduces a failure.
`own_nodes` is the fast random search of a user's class. Both searches repeat what they find through a `director`.
`hunt`, `kill_matrix` and `coverage` measure how well this works. `placement` compares ways to place keys.
`each_fault` finds the single failures that take a cluster down.

Start with `sweeps`. Nothing here imports a system.
"""
