"""What the messages that Raft and Multi-Paxos share say. Most are between a client and a server."""

from algorithms.replicated import messages as log
from playground.system_api import Saying, Sayings, few
from playground.systems.store import LISTING, command_phrase, result_phrase


def _response(response: log.ClientResponse) -> str:
    match response.status:
        case "ok":
            return result_phrase(response.value)
        case "not_leader":
            return f"I do not lead. Ask {response.leader_hint}." if response.leader_hint else "I know of no leader."
        case "session_expired":
            return "No: your session has expired."
        case "in_progress":
            return "I am working on it."
        case _:
            return f"No: {response.reason}."


def _change(asked: log.ChangeConfiguration) -> str:
    if asked.adds:
        return f"Let {asked.adds} vote too."
    if asked.removes:
        return f"Let {asked.removes} vote no more."
    return f"Let only {few(asked.voters, 'server', 7)} vote."


REPLICATED: Sayings = {
    **LISTING,
    log.ClientRequest: Saying(lambda asked: command_phrase(asked.request.command), asks=True),
    log.ChangeConfiguration: Saying(_change, asks=True),
    log.TransferLeadership: Saying("Let {target} lead.", asks=True),
    log.ClientResponse: Saying(_response, answers=True),
    log.NotProposed: Saying("I found no leader; ask again.", answers=True),
    log.RequestTimedOut: Saying("I gave up; it may still happen.", answers=True),
    log.Connect: Saying("Let me connect.", asks=True),
    log.Connected: Saying(lambda news: f"Connected; {few(news.voters, 'server', 0)} may vote.", answers=True),
    log.GoAway: Saying("I am shutting down. Go elsewhere."),
    log.KeepAlive: Saying("I am alive.", routine=True),
}
