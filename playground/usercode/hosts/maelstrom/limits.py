"""The rows of users' own nodes in the table of limits."""

from playground.io import LONG_COMPUTATION, MEMORY, OUTPUT, Limit, size
from playground.io import sandbox as confinement
from playground.usercode.hosts.maelstrom.guests import program, sandbox, supervision, transcript
from playground.usercode.hosts.maelstrom.relays import MOST_RELAYS
from playground.usercode.hosts.maelstrom.search.cluster import MOST_STEPS
from playground.usercode.hosts.maelstrom.server import FLOOD
from playground.usercode.hosts.program import ONE_WAY, SURPLUS

ENDS = "The node is stopped, and the check `no-crash` fails."

LIMITS = (
    Limit("the output of your nodes that a recording stores", size(transcript.MOST)),
    Limit("CPU time for your node class to handle one event", f"{LONG_COMPUTATION} s", ENDS),
    Limit("output of your node class while it handles one event", size(OUTPUT), ENDS),
    Limit("total memory of all servers that run your node class", size(MEMORY), ENDS),
    Limit("CPU time that your Python program uses without blocking", f"{LONG_COMPUTATION} s", ENDS),
    Limit("output of your Python program to one stream per simulated second", size(OUTPUT), ENDS),
    Limit("memory of each Python program, on Linux", size(MEMORY), ENDS),
    Limit("memory of each program in real time, on Linux", size(program.MORE_MEMORY * MEMORY), ENDS),
    Limit(
        "messages sent by one server per simulated second", f"{FLOOD:,}", "The node is stopped, and `protocol` fails."
    ),
    Limit(
        "relays of one message on one link, in a broadcast, set or counter workload",
        f"{MOST_RELAYS}",
        "`protocol` fails.",
    ),
    Limit("messages that a plain program relays per simulated second, beyond those it receives", f"{SURPLUS:,}", ENDS),
    Limit("such relayed messages, if their receivers send almost nothing back", f"{ONE_WAY * SURPLUS:,}", ENDS),
    Limit("steps of one run of the schedule search", f"{MOST_STEPS:,}", "The search continues with the next run."),
    Limit("output of your program while it handles one event", size(program.MOST_BYTES), ENDS),
    Limit("CPU time of a node in the sandbox", f"{confinement.SECONDS} s", ENDS),
    Limit("CPU time to handle one event in the sandbox", f"{supervision.TURN:g} s", ENDS),
    Limit("memory of a node in the sandbox", size(confinement.MEMORY), ENDS),
    Limit("real time to handle one event in the sandbox", f"{sandbox.TURN_TIMEOUT:g} s", ENDS),
    Limit("real time of one part of a lab", f"{sandbox.ALLOWANCE:g} s", "The remaining tests of the part fail."),
)
