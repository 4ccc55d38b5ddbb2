"""The sorts of what all replicated logs note: clients, reads and the transfer of leadership."""

from typing import ClassVar

from algorithms.machine import Rule
from algorithms.replicated import rules
from algorithms.replicated.messages import ClientRequest, ClientResponse
from playground.cluster.event_log import GATEWAYS
from playground.model import Chapter, rules_in
from playground.system_api import ServiceNotes

REPLICATED = Chapter(
    "replicated logs (raft, paxos and primary_backup)",
    rules_in(rules),
    "The members are the servers that take part in replication. A client has a session, with which the servers "
    "recognise its retries.",
    of_clients=(
        rules.FIND_LEADER,
        rules.NEW_SESSION,
        rules.SESSION_EXPIRED,
        rules.UNKNOWN_OUTCOME,
        rules.REFUSED,
    ),
)


class ReplicatedLog(ServiceNotes):
    """The event log of a replicated log: it knows the messages of clients."""

    chapters: ClassVar[tuple[Chapter, ...]] = (REPLICATED, GATEWAYS)
    routine_under_load: ClassVar[tuple[Rule, ...]] = (
        rules.NEW_SESSION,
        rules.READ_INDEX,
        rules.LEASE_READ,
        rules.LOCAL_READ,
        rules.FORWARD_REQUEST,
    )
    requests = (ClientRequest,)
    responses = (ClientResponse,)
