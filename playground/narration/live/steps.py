"""What a scenario does next, in plain words."""

from typing import NamedTuple

from playground.language import bind
from playground.model import After, At, Command, Every, ExpectFor, Now, RollingRestart, Wait, WaitUntil
from playground.narration.captions.commands import caption
from playground.scripts.steps import Script


class NextStep(NamedTuple):
    """`words` are like "Kill the leader of raft". `due` is the instant (us); None while it depends on a condition."""

    words: str
    due: int | None


def coming_step(script: Script) -> NextStep | None:
    """The script's next command, or else its end; None once it has ended. Steps that only look are passed over."""
    at = script.since
    done = script.actions_done
    is_certain = True
    for line in script.left:
        at = at if isinstance(line.step, At) else max(at, script.undone_at)
        match step := line.step:
            case Wait(duration) | ExpectFor(_, duration):
                at += duration
            case WaitUntil():
                is_certain = False
            case Every():
                return NextStep("Start a loop", at if is_certain else None)
            case RollingRestart():
                return NextStep("Restart the next server", None)
            case Now() | At() | After() if done == len(step.actions):  # It waits for an answer, or for a shutdown.
                done = 0
                is_certain = False
            case Now() | At() | After():
                if not done and isinstance(step, At | After):
                    at = max(at, script.start + step.at) if isinstance(step, At) else at + step.delay
                action = step.actions[done]
                words = command_words(bind(action.command, script.names))
                return NextStep(words, at + action.delay if is_certain else None)
    if script.next_at() is None:
        return None
    return NextStep("End of the scenario", at if script.left and is_certain and script.is_alone else None)


def command_words(command: Command) -> str:
    """A command as an instruction that needs no knowledge of the command language's selectors."""
    return caption(command).removesuffix(".")
