"""The checks of users' programs. They read the programs' output and their `Activity`.

Start with `checker`. `statements` turns a line into what it states. `records`, `locks`, `leaders`, `requests` and
`signs` keep the books, and `traces` makes evidence of what else the programs have done. `disturbances` says how long
they have had to recover, and `settling` waits for that. `variables` and `rules` check the programs'
variables, and `applied` compares what they print for each index. `durable_output` looks for records in `output_files`,
which reads SQLite's rows with `databases` and matches ids with `record_ids`.
"""

from playground.usercode.hosts.variables import safety

GUARANTEES = {
    "no-crash": "no program, and no thread or task of its own, ends with an exception or an exit code other than 0",
    "linearizable": "the results of the clients' functions could all have come from a single copy of the data",
    "always": "every `always` and every rule holds, and no line matches a pattern in `never`",
    "eventually": "every `eventually` condition and output pattern is satisfied, and the programs in `ends` exit",
    "progress": "each progress signal keeps recurring, as long as at most a minority of the servers is down",
    "at-least-once": "every acknowledged record is processed",
    "at-most-once": "with `exactly_once`, no record is processed twice",
    "in-order": "with `in_order`, the records of a key are first processed in the order of their acknowledgement",
    "one-holder": "a lock has one holder at a time, or its holders have different fencing tokens",
    "one-leader": "no two programs lead the same term, according to their variables or their output",
}
NAMES = tuple(GUARANTEES)[2:]
"""The checks of the promises. The first two have checkers of their own."""
ALWAYS, EVENTUALLY, PROGRESS, AT_LEAST_ONCE, AT_MOST_ONCE, IN_ORDER, ONE_HOLDER, ONE_LEADER = NAMES

SAME_APPLIED = "same-applied"
DURABLE_OUTPUT = "durable-output"
ON_REQUEST = safety.GUARANTEES | {
    SAME_APPLIED: "all programs print the same value for an index that they apply",
    DURABLE_OUTPUT: "every processed record survives a crash in an output file, or is processed again",
}
"""The checks that a run has only if a setting asks for them."""
GUARANTEES |= ON_REQUEST

PROMISE = "promise"
"""The kind of `Seen` for what programs state."""
HEARTBEAT = "heartbeat"
"""The kind of `Seen` for a line that was taken to repeat that its program has a lock."""
RECORDS_PROCESSED = "records processed"
"""The name of one of the first kind."""
