"""What has been seen to work in a run of users' servers."""

from collections.abc import Sequence

from msgspec.structs import replace

from algorithms.maelstrom.protocol import INDEPENDENT
from playground.checks import NO_LEADER, Evidence, Operation, Remark, Seen, answered, heard
from playground.usercode.hosts.maelstrom.rules.results import of_rules
from playground.usercode.hosts.maelstrom.server import Lives

ELECTED = "elected"
"""The kind of `Seen` for the runs of an election in which a check has had a leader to look at."""
NO_TERM = Remark(
    "no-term",
    "a leader has no term, so leaders are counted only at the end of a full simulation",
    "to check for at most one leader per term, set `term`",
)


def of_elections(runs: int, lacks_terms: bool) -> Evidence:
    """A pass needs a leader. It need have no term, as in the bully algorithm."""
    seen = Seen(ELECTED, "runs with a leader", runs, if_never=NO_TERM if lacks_terms else NO_LEADER)
    remarks = (NO_TERM,) if lacks_terms else ()
    return Evidence(seen=(seen,), remarks=remarks)


def of_servers(lives: Sequence[Lives]) -> Evidence:
    """What the users' rules have seen, and what the servers' author should hear of whatever the verdict."""
    remarks = tuple(remark for server in lives for remark in server.remarks.values())
    saves = sum(server.saves for server in lives)
    return replace(of_rules(lives[0].setup.settings, lives[0].shared.referee), remarks=remarks, saves=saves)


def of_peers(lives: Sequence[Lives], operations: Sequence[Operation] = ()) -> Seen:
    """Servers that share data must talk, unless they use a shared service, or turn clients away to the data's owner."""
    settings = lives[0].setup.settings
    to_services = sum(server.sent_to_services for server in lives)
    is_needed = bool(settings.node) and len(lives) > 1 and settings.workload not in INDEPENDENT
    is_needed = is_needed and not any(operation.outcome == "fail" for operation in operations)
    arrived = sum(server.heard_from_peers for server in lives)
    sent = sum(server.sent_to_peers for server in lives)
    return heard(arrived + to_services, sent + to_services, is_needed)


def of_requests(workload: str, operations: Sequence[Operation]) -> tuple[Seen, ...]:
    """Each type of request that was made must have succeeded."""
    found = []
    for kind in dict.fromkeys(operation.f for operation in operations):
        made = [operation for operation in operations if operation.f == kind]
        errors = (str(dict(operation.details).get("error", "")) for operation in made)
        name = {"get": "read", "put": "write"}.get(kind, kind) if workload == "lin-kv" else kind
        found.append(of_type(name, sum(map(has_succeeded, made)), len(made), next(filter(None, errors), "")))
    return tuple(found)


def of_type(request: str, succeeded: int, made: int, first_error: str = "") -> Seen:
    """The requests of one type, with the advice that fits it."""
    seen = answered(request, succeeded, made)
    assert seen.if_never is not None, "A pass needs an answer."
    fact = f"{seen.if_never.fact}{first_error and f' (first error: {first_error})'}"
    advice = "for a register without cas, add --with cas=0" if request == "cas" else seen.if_never.advice
    return replace(seen, if_never=replace(seen.if_never, fact=fact, advice=advice))


def has_succeeded(operation: Operation) -> bool:
    return operation.outcome in ("ok", "refused")
