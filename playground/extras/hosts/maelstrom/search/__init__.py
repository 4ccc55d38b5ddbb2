"""A fast random search for bugs in a user's class, or Maelstrom program in Python.

The simulator spends most of a run on calm traffic. Here a run has about a hundred steps, and each is chosen: which
message arrives, which timer runs out, who restarts. The servers, clients and checks are the simulator's own.

Start with `cluster`, which carries out `steps` on a `host` for each server, and refuses those that the `plan` or the
`links` do not allow. `packets`, `rounds`, `phases`, `leases` and `compactions` are ways to choose them, and `driver`
has what they share. After some runs, `progress` ends the faults and demands answers. Each has a `consistency_check`.

A `batch` makes runs until one fails, and `shrinking` shortens it. Batches may run in other processes or in a sandbox.
`searching` hands them out, and reports a failure only after `realization` has repeated it in the simulator. After an
edit of the code, `following` takes the steps of an earlier failure again.

The `narrator` watches a failure once more, and `story` tells it: a `trace` of `entries`, which `folding` shortens, and
a `conclusion`. For that, `needs` finds the faults that it takes, `aftermath` chooses among the steps after the faults,
and `waiting` describes a cluster that is stuck.
"""
