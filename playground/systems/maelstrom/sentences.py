"""The templates for what is noted about users' own nodes. What such a node prints is shown as it is."""

from __future__ import annotations

from playground.session.events.templates import Sentences

OWN_NODES = Sentences(
    title="maelstrom",
    terms=("Your own nodes, written for Jepsen's Maelstrom workbench. Whatever such a node prints is shown unchanged."),
    events=(("is {leader} in term {2}", '@ report[s] the role "{leader}" in term {2}.'),),
)

OWN_CLIENTS = Sentences(
    client_events=(("{read} at {n1}: {ok}", 'The "{read}" request[|s] from @ to {n1} end[s] with the result "{ok}".'),),
)
