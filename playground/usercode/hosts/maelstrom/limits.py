"""The rows of users' own nodes in the table of limits."""

from playground.io import LONG_COMPUTATION, MEMORY, OUTPUT, Limit, size
from playground.io import sandbox as confinement
from playground.usercode.hosts.maelstrom.guests import program, sandbox, supervision, transcript
from playground.usercode.hosts.maelstrom.relays import MOST_RELAYS
from playground.usercode.hosts.maelstrom.search.cluster import MOST_STEPS
from playground.usercode.hosts.maelstrom.server import FLOOD
from playground.usercode.hosts.program import ONE_WAY, SURPLUS

ENDS = "The node ends, and the check `no-crash` fails."

LIMITS = (
    Limit("all that your nodes wrote, inside a recording", size(transcript.MOST)),
    Limit("processor time of one turn of your class", f"{LONG_COMPUTATION} s", ENDS),
    Limit("what your class prints in one turn", size(OUTPUT), ENDS),
    Limit("memory of all servers of your class together", size(MEMORY), ENDS),
    Limit("processor time of your Python program between two waits", f"{LONG_COMPUTATION} s", ENDS),
    Limit("what your Python program prints to one stream in a simulated second", size(OUTPUT), ENDS),
    Limit("memory of each Python program, on Linux", size(MEMORY), ENDS),
    Limit("memory of each program in real time, on Linux", size(program.MORE_MEMORY * MEMORY), ENDS),
    Limit(
        "messages of one server in a simulated second", f"{FLOOD:,}", "The node ends, and the check `protocol` fails."
    ),
    Limit("relays of one message on one link, in a broadcast, set or counter", f"{MOST_RELAYS}", "`protocol` fails."),
    Limit("messages that a plain program passes on in a simulated second, beyond those it gets", f"{SURPLUS:,}", ENDS),
    Limit("the same if their receivers send next to nothing back", f"{ONE_WAY * SURPLUS:,}", ENDS),
    Limit("steps of one run of the schedule search", f"{MOST_STEPS:,}", "The search goes on with the next run."),
    Limit("the output of one turn of your program", size(program.MOST_BYTES), ENDS),
    Limit("processor time of a node in the sandbox", f"{confinement.SECONDS} s", ENDS),
    Limit("processor time of one turn in the sandbox", f"{supervision.TURN:g} s", ENDS),
    Limit("memory of a node in the sandbox", size(confinement.MEMORY), ENDS),
    Limit("real time of one turn in the sandbox", f"{sandbox.TURN_TIMEOUT:g} s", ENDS),
    Limit("real time of one part of a lab", f"{sandbox.ALLOWANCE:g} s", "The remaining tests of the part fail."),
)
