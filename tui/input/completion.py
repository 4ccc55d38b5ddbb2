"""Completion in the console. It asks the grammar itself what can follow."""

from __future__ import annotations

from collections.abc import Callable

from nodes.world import World
from playground.debugger.time_travel import UNITS, Branches
from playground.language import COMMANDS, complete_word, language
from playground.model import Form, Spec
from playground.scripts.files import all_names
from playground.system_api import system_of

Offer = Callable[[str], list[str]]
"""Maps the typed text to whole lines that it can become."""

BOUNDARIES = " (:|,"
"""A word begins after one of these."""


PLACES = ("start", "end", "before")
"""Moments that `go` knows by name."""

TRAVEL = (
    Form("go", "go TIME|-TIME|+TIME|start|end|before|BOOKMARK", "jump to a point in time", "go 2.5s"),
    Form("go", f"go next|previous {'|'.join(UNITS)}", "jump to an event; < and > repeat the jump", "go previous fault"),
    Form("follow", "follow COMMAND", "run a command and pause at each resulting step", "follow kill leader"),
    Form("why", "why QUESTION|FIELD|#N|NODE|violation", "explain what caused a state or event", "why role(n1)"),
    Form(
        "setting",
        "setting KEY=VALUE ... [--as-decided]",
        "replay with new settings in a new branch",
        "setting disk.sync=5ms",
    ),
    Form("compare", "compare BRANCH|RUN", "compare this branch with another branch or run", "compare main"),
    Form("mark", "mark NAME", "bookmark this moment", "mark here"),
    Form("switch", "switch BRANCH", "switch to another branch at the same point in time", "switch main"),
    Form("rename", "rename NAME", "rename this branch", "rename no-crash"),
    Form("prune", "prune BRANCH", "delete a branch", "prune b1"),
    Form("save", "save [FILE]", "save this branch as a script, or as TOML for FILE.toml", "save mine.chaos"),
    Form("export", "export FILE", "export a web page that replays all branches", "export run.html"),
    Form("share", "share", "copy a command that opens this moment elsewhere", "share"),
)
"""Commands of the screen. They do nothing to the cluster, so they are not part of its language."""


TIME_TRAVEL = ("go", "mark", "note", "setting", "switch", "rename", "prune")
"""The console's verbs that are of no use where a run cannot go back."""

WAIT = Form("wait", "wait TIME", "run for the given time, then pause", "wait 2s")

INSTRUMENTS = (
    Form("break", "break when CONDITION", "pause when the condition becomes true", "break when not up(n1)"),
    Form("break", "break when QUESTION changes", "pause whenever the value changes", "break when role(n1) changes"),
    Form("break", "break on violation", "pause when an invariant is violated", "break on violation"),
    Form("break", "break", "list the breakpoints", "break"),
    Form("unbreak", "unbreak NUMBER|all", "delete a breakpoint", "unbreak 1"),
    Form("continue", "continue", "run at full speed to the next breakpoint", "continue"),
    Form("note", "note [TEXT]", "add a caption for the saved run's walkthrough, or list them", "note Now n1 crashes"),
    Form("load", "load FILE|SCENARIO", "open a saved session, a recording or a scenario", "load mine.toml"),
    Form("status", "status", "show the status of each service", "status"),
    Form("help", "help [COMMAND]", "explain a command, or list all commands", "help cut"),
    Form("quit", "quit", "quit the playground", "quit"),
    Form("exit", "exit", "quit the playground", "exit"),
)
"""More commands of the screen."""


def console_forms() -> tuple[Form, ...]:
    """Everything that the console understands."""
    return (*language().commands, *TRAVEL, *INSTRUMENTS)


FORMS = (*COMMANDS, *TRAVEL, *INSTRUMENTS)
"""The forms of commands, without those of plug-ins."""


def instrument_completions(text: str, spec: Spec, world: World | None = None) -> list[str]:
    """Like `completions`, for the commands of `INSTRUMENTS`."""
    when = "break when "
    if text.startswith(when):
        lines = [when + line for line in completions(text.removeprefix(when), spec, world, "condition")]
        head = text.removesuffix(last_word(text))
        if head.endswith(") "):
            lines.append(f"{head}changes")
        elif head.endswith((" when ", " and ", " or ", " not ")):
            roles = (role for service in spec.services for role in system_of(service.kind).inspection.roles)
            lines += [f"{head}{name}(" for name in (*roles, *(question.name for question in language().questions))]
    else:
        verbs = [form.verb for form in console_forms()]
        arguments = {"break": ["when", "on violation"], "unbreak": ["all"], "load": all_names(), "help": verbs}
        verb, space, _ = text.partition(" ")
        lines = [f"{verb} {word}" for word in arguments.get(verb, ())] if space else [form.verb for form in INSTRUMENTS]
    return [line for line in dict.fromkeys(lines) if line.startswith(text) and line != text]


def travel_completions(text: str, branches: Branches) -> list[str]:
    """Like `completions`, for the commands of `TRAVEL`."""
    jumps = [f"{way} {unit}" for way in ("next", "previous") for unit in UNITS]
    arguments = dict.fromkeys(("switch", "prune", "compare"), branches.names)
    arguments |= {"go": [*PLACES, *branches.bookmarks, *jumps], "why": ["violation", *branches.current.spec.nodes]}
    verb, space, _ = text.partition(" ")
    lines = [f"{verb} {word}" for word in arguments.get(verb, ())] if space else [form.verb for form in TRAVEL]
    return [line for line in dict.fromkeys(lines) if line.startswith(text) and line != text]


def completions(text: str, spec: Spec, world: World | None = None, start: str = "command") -> list[str]:
    """Lines in which the last word is completed, or a next word is added. `start` is the kind of sentence."""
    if text.endswith(")"):
        return []
    head = text[: len(text) - len(last_word(text))]
    return [head + word for word in complete_word(text, len(text), spec, world, start)]


def last_word(text: str) -> str:
    """The word being typed; may be empty."""
    return text[max(text.rfind(boundary) for boundary in BOUNDARIES) + 1 :]


def hint(text: str) -> Form | None:
    """The form of the command being typed, if its verb is known."""
    from playground.scripts.hints import SET_FORM  # The first screen has no console.

    words = text.replace(":", ": ").split()
    if words[:1] == [SET_FORM.verb] and not "".join(words[1:]).startswith("/"):  # A path is a znode's.
        return SET_FORM
    verbs = words[1:2] if words and words[0].endswith(":") else words[:1]
    return next((form for form in console_forms() if form.verb in verbs), None)
