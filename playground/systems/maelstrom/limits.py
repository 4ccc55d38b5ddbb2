"""The rows of users' own nodes in the table of limits."""

from playground.io import sandbox as confinement
from playground.io.limits import Limit, size
from playground.systems.maelstrom.guests import program, sandbox, supervision, transcript

ENDS = "The node ends, and the check `no-crash` fails."

LIMITS = (
    Limit("all that your nodes wrote, inside a recording", size(transcript.MOST)),
    Limit("processor time of one turn of your class", f"{supervision.TURN:g} s", ENDS),
    Limit("the output of one turn of your program", size(program.MOST_BYTES), ENDS),
    Limit("processor time of a node in the sandbox", f"{confinement.SECONDS} s", ENDS),
    Limit("memory of a node in the sandbox", size(confinement.MEMORY), ENDS),
    Limit("real time of one turn in the sandbox", f"{sandbox.PATIENCE:g} s", ENDS),
    Limit("real time of one part of a lab", f"{sandbox.ALLOWANCE:g} s", "The remaining tests of the part fail."),
)
