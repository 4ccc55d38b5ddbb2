"""Invariants of what servers and clients keep in memory. Each function yields what is wrong, after the node's name.

Whatever waits must have something that will end the wait: a timer, a watch, or a message under way. A timeout or the
next fault often repairs such a state before a client notices. But the state lasts until then, so a look finds it.
"""

from collections.abc import Callable, Container, Iterator

from algorithms.keeper.client.state import Client
from algorithms.keeper.state import Leadership, State

# ---------------------------------------------------------------- servers


def of_server(state: State) -> Iterator[str]:
    """What is wrong with one server."""
    leadership = state.leadership
    if (leadership is not None) != state.zab.leads:
        yield (
            "keeps a leader's state, although it does not lead" if leadership else "leads, but cannot process requests"
        )
    elif leadership is not None:
        yield from _of_leader(state, leadership)
    yield from _of_connections(state)


def _of_leader(state: State, leadership: Leadership) -> Iterator[str]:
    alive = state.tree.sessions.keys() - leadership.processor.closing.keys()
    if differing := alive ^ leadership.tracker.expires_at.keys():
        session = min(differing)
        yield (
            f"has no deadline for the live session {session:#x}"
            if session in alive
            else f"keeps a deadline for the session {session:#x}, which has ended"
        )


def _of_connections(state: State) -> Iterator[str]:
    serves = state.zab.serves
    forwarded = 0
    for connection in state.connections.values():
        if connection.waiting:
            forwarded += sum(request.forwarded for request in connection.waiting)
        if not connection.session_id:
            continue
        if connection.read_only == serves:
            problem = "read-only though it has a leader" if serves else "connected without a leader"
            yield f"keeps {connection.peer} {problem}"
        elif serves and connection.session_id not in state.tree.sessions:
            yield f"keeps {connection.peer} connected, though its session has ended"
        elif state.by_session.get(connection.session_id) is not connection:
            yield f"keeps an outdated connection of {connection.peer}"
    if forwarded != state.in_flight:
        yield f"counts {state.in_flight} outstanding requests, but actually has {forwarded}"
    elif state.late and forwarded < state.settings.max_in_flight:
        yield "holds requests back, though it has room for them"


def unanswered(state: State, leader: State) -> Iterator[str]:
    """The clients that wait at a server although its leader, perhaps the server itself, has nothing more to say."""
    waiting = [connection.peer for connection in state.connections.values() if connection.waiting or connection.attempt]
    if waiting and state.zab.serves and leader.zab.leads and _is_quiet(state, leader):
        yield f"lets {waiting[0]} wait for the leader's response, but none is in flight"


def _is_quiet(state: State, leader: State) -> bool:
    ours = state.zab.state
    theirs = leader.zab.state
    if theirs.last_logged != theirs.last_committed:
        return False
    if ours.following is None:
        return state is leader
    here = (leader.name, ours.following.connection)
    there = (state.name, -ours.following.connection)
    counts = ours.channels.counts(*here)
    is_busy = ours.channels.is_busy(*here) or theirs.channels.is_busy(*there)
    learner = theirs.leading.learners.get(state.name) if theirs.leading is not None else None
    if counts is None or is_busy or learner is None or learner.connection != there[1] or learner.acked is None:
        return False
    return counts[::-1] == theirs.channels.counts(*there)


# ---------------------------------------------------------------- clients


def of_client(client: Client, timer: Callable[[str], object], unwatched: Container[str]) -> Iterator[str]:
    """What is wrong with one client.

    `timer` returns the running timer of a name, or None. A command may have removed a recipe's watch of a path in
    `unwatched`.
    """
    if client.is_up and not timer("ping"):
        yield "is connected, but has no timer for its next ping"
    elif not client.is_up and client.status != "closed" and not timer("connect") and not timer("retry"):
        yield "has no connection, and no timer for its next attempt"
    for request_id in client.commands:
        if not timer(f"{'wait' if request_id in client.working else 'deadline'} {request_id}"):
            yield "has a command that can never time out"
    for request_id in client.resource_requests:
        if not timer(f"resource {request_id}"):
            yield "waits for a resource, and has no timer to ask it again"
    if client.requests.sent or client.requests.waiting:
        return
    for recipe in client.working.values():
        if recipe.waits_for not in unwatched and all(
            watch.path != recipe.waits_for for watch in client.watches.to_set()
        ):
            yield f"waits for the {recipe.name} {recipe.path} with no request and no watch that could wake it"
