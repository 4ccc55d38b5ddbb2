"""A fast random search for safety bugs in a user's class.

The simulator spends most of a run on calm traffic. Here a run has about a hundred steps, and each is chosen: which
message arrives, which timer runs out, who restarts. The servers, clients and checks are the simulator's own.

Start with `cluster`, which carries out steps and refuses those that the `plan` does not allow. `packets` and `rounds`
are two ways to choose them, and `driver` has what both need. A `batch` makes runs until one fails; `shrinking` shortens
it, and `story` tells it. Batches may run in other processes or in a sandbox. `searching` hands them out, and reports a
failure only after `realization` has repeated it in the simulator.
"""
