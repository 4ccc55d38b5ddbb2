"""The console's `answered` of releases 0.7.0 and 0.8.0, which took a finished line apart. `moved` points here."""

from algorithms.machine import Ok, Unknown
from playground.runs.narration.console import before_result
from playground.session.events.sentences import reason_for_all_attempts
from playground.session.language import write
from playground.session.language.requests import done, request_of
from playground.session.session import Session


def answered(session: Session, text: str, is_good: bool) -> str:
    """Turns `raft: get x on c1: 5` into `Raft answers "get x": 5`. Any other text stays as it is."""
    for ask in reversed(session.answers.requests.values()):
        if ask.service and text.startswith(start := f"{write(ask)}: "):
            result = reason_for_all_attempts(text.removeprefix(start))
            row = request_of(type(ask.request))
            if result == "0" and row is not None and row.answer is done:
                result = "ok"
            is_answer = is_good and not result.endswith("(acks 0)")
            return f"{before_result(session, ask, Ok(None) if is_answer else Unknown(result))}: {result}"
    return text
