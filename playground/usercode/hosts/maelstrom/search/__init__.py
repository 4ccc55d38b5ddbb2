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

Each strategy aims at a kind of bug:

- `packets` chooses the next request, delivery, timer or fault. It finds races, and one late or duplicate message.
- `rounds` chooses which server takes over next, and which others hear from it. It finds bugs that need several leaders
  in turn.
- `phases` runs if no server leads and there is an `@always` rule. It chooses who asks a quorum next, and where that
  attempt breaks off, to find bugs between the phases of Paxos.
- `leases` runs if servers read alone. It reads at the old leader after the fastest takeover, to find leases that
  outlast a leader.
- `compactions` runs if the code reads "max_log". It cuts the power between the saves of a snapshot, on a bare majority,
  to find a log that does not fit its snapshot.
- A long run has many requests and no faults for ten minutes. It finds servers that stop late.
"""
