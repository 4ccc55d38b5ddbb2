"""The command `help`, and how a command is written, with an example that works now."""

import re
from collections.abc import Iterator

from playground.io import BadInput, brief
from playground.language import VERBS, language, typo_of
from playground.model import FORMS, Ask, Form, verb_of
from playground.scripts.hints.situation import Advice, Situation, example_of, sentence
from playground.scripts.hints.typed_settings import SET_FORM, can_replay

FIRST = (
    ("Nodes", ("kill {node}", "restart {down}", "pause {node}", "add consumer")),
    ("Network", ("isolate {node}", "cut {node} {other}", "partition minority", "heal")),
    ("Requests", ("put x 1", "get x", "produce orders k v", "create /a 1")),
    ("Screen", ("status", "go +1s", "go -1s", "quit")),
)
"""What `help` begins with, as far as it works now."""
MOST_FORMS = 2


def explain(situation: Situation, word: str) -> str:
    """The answer to `help WORD`. Raises BadInput."""
    forms = (*language().commands, *situation.forms)
    verbs = list(dict.fromkeys(form.verb for form in forms))
    if word in ("", "me"):
        return "\n".join((*_first_lines(situation), "`help all` lists every command, and `help kill` explains one."))
    if word == "all":
        return f"help COMMAND explains one of these: {' '.join(sorted(verbs))}"
    if word not in verbs and (service := situation.service_called(word)):
        asks = (example_of(form) for form in forms if form not in FORMS and service in situation.owners([form]))
        own = dict.fromkeys(
            verb_of(example.request).removesuffix(" PATH") for example in asks if isinstance(example, Ask)
        )
        return sentence(f"{situation.title(service)} accepts these requests: {', '.join(own) or 'none'}")
    first = word.split()[0].lower()
    if not (verb := first if first in verbs else synonym_of(first).partition(" ")[0]):
        meant = typo_of(first, verbs)
        advice = f"Did you mean `help {meant}`?" if meant else "`help all` lists the commands."
        raise BadInput(f'Unknown command "{brief(word)}". {advice}')
    lines = [f'"{first}" is an alias for "{verb}".'] if verb != first else []
    if first == "set" and can_replay(situation):
        lines.insert(0, f'{SET_FORM.form}: {SET_FORM.help}, as in "{SET_FORM.example}"')
    for form in situation.forms_of(verb):
        lines.append(f"{form.form}: {form.help}{_as_in(situation, form, _working_example(situation, form))}")
    return "\n".join(lines)


def synonym_of(word: str) -> str:
    """The command for which the language also takes this word; empty if there is none."""
    verbs = {form.verb for form in language().commands}
    return next((verb for verb, words in VERBS.items() if word in words.split("|") and verb.split()[0] in verbs), "")


def _first_lines(situation: Situation) -> Iterator[str]:
    up = {name: situation.session.world.node(name).up for name in situation.servers}
    running = sorted(up, key=lambda name: not up[name])
    for heading, examples in FIRST:
        lines = (
            example.format(node=running[0], other=running[1 % len(running)], down=running[-1]) for example in examples
        )
        if accepted := [f"`{line}`" for line in lines if situation.accepts(line)]:
            yield f"{heading:<9} {'  '.join(accepted)}"


def usage(situation: Situation, verb: str, line: str = "") -> Advice:
    """`Write put KEY VALUE, as in put x 1.` Forms that have more of the line's words come first."""
    words = set(line.split()) - {verb}
    usable = usable_forms(situation, verb)
    if not usable:
        return Advice(nowhere(verb))
    fitting = [form for form in usable if words & set(form.form.replace("|", " ").split())] or usable
    if len(fitting) > MOST_FORMS + 1:
        return Advice(f"`help {verb}` shows the syntax.", (f"help {verb}",))
    examples = {form: _working_example(situation, form) for form in fitting[:MOST_FORMS]}
    told = [_short(form) + _as_in(situation, form, example) for form, example in examples.items()]
    return Advice(f"Write {'; or '.join(told)}.", tuple(filter(None, examples.values())))


def usable_forms(situation: Situation, verb: str) -> list[Form]:
    """The verb's forms, without the requests that no service takes."""
    forms = situation.forms_of(verb)
    return [form for form in forms if not isinstance(example_of(form), Ask) or situation.owners([form])]


def nowhere(verb: str) -> str:
    """What to say of a request that no service takes."""
    return f'No system in this cluster supports the command "{verb}".'


def _short(form: Form) -> str:
    """The form without what is optional."""
    text = form.form
    while (shorter := re.sub(r"\[[^\[\]]*\]", "", text)) != text:
        text = shorter
    return " ".join(text.split())


def _as_in(situation: Situation, form: Form, example: str) -> str:
    """The clause with the form's working `example`, if it has one."""
    if form in situation.forms:
        return f', as in "{form.example}"'
    return f", as in `{example}`" if example else ""


def _working_example(situation: Situation, form: Form) -> str:
    """The form's example, with this cluster's machines and services if its own are not here; empty if none works."""
    if form in situation.forms:  # The arguments of the screen's commands cannot be tried.
        return ""
    servers = situation.servers
    plain = re.sub(r" on c\d+$| --[a-z].*", "", form.example)
    local = re.sub(r"\bn(\d)\b", lambda found: servers[(int(found[1]) - 1) % len(servers)], plain)
    lines = [re.sub(r"\braft\b", service, local) for service in situation.services]
    lines += [re.sub(r"\bn\d\b|\bleader\(raft\)", name, plain, count=1) for name in servers]
    lines.append(form.example)
    return next(filter(situation.accepts, dict.fromkeys(lines)), "")
