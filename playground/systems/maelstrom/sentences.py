"""The templates for what is noted about users' own nodes. What such a node prints is shown as it is."""

from __future__ import annotations

from playground.session.events.templates import Sentences

OWN_NODES = Sentences(
    events=(("is {leader} in term {2}", "@ [is|are] now {leader} in term {2}."),),
)

OWN_CLIENTS = Sentences(
    events=(("{read} at {n1}: {ok}", 'The request[|s] "{read}" from @ to {n1} end[s] with the result "{ok}".'),),
)
