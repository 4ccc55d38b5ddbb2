"""Real clients on a simulated cluster: ports in front of its servers, and the machines at which connections end.

Start with `ports`, which passes bytes between real sockets and the session. In the cluster they reach a `gateway`.
`server` ties both to a run, and `real_time` keeps that in step with the wall clock. `control` is the HTTP API.

Only the thread that serves touches the world; other threads go through `remote`.
"""

# mypy: implicit-reexport
lazy from .background import Served, serving
lazy from .chaos import chaos_for
lazy from .cluster import NODES, SETTLE, allowing, for_real_clients, names_a_cluster, served_scenario
lazy from .control_port import ControlPort
lazy from .drivers import Drivers
lazy from .gateway import LENGTH, OUTSIDE, Aborted, Connection, Gateway, HungUp, ProtocolError, Slot, Written, framed
lazy from .intake import Intake
lazy from .leases import MOST_NAMES, Leases
lazy from .peers import Port
lazy from .ports import LOOPBACK, Binding, Limits, Ports
lazy from .program import find_program
lazy from .real_time import TOLERATED
lazy from .remedies import remedy_for, ways_out
lazy from .remote import NotYet, Remote
lazy from .running import call
lazy from .server import Server, real_now, warm_up
