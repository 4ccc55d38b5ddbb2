"""Named draws as text: the lines of `draws` in a scenario's table [cluster].

They are no commands, because they have no time: each holds from the first boot on.
"""

import re
from collections.abc import Sequence
from urllib.parse import quote, unquote

from nodes.draws import POWER_LOSS, Draw, Occasion
from playground.io import BadInput, brief, nearest, read_duration, write_duration
from playground.language.names import no_such

FORMS = {
    "delay": "{node}->{target} {name} #{number} by {time}",
    "hurry": "{node}->{target} {name} #{number} by {time}",
    "drop": "{node}->{target} {name} #{number}",
    "double": "{node}->{target} {name} #{number} after {time}",
    "fire": "{node} {name} #{number} after {time}",
    "keep": "{node} power-loss #{number} writes {count}",
    "tear": "{node} power-loss #{number} records {count}",
}
"""What follows each verb. `hurry` is a negative `delay`."""

_PARTS = {"node": r"\S+", "target": r"\S+", "name": r"\S+", "number": "[1-9][0-9]{0,17}"}
_PARTS |= {"time": r"[0-9]\S*", "count": "[0-9]{1,9}"}
_PATTERNS = {
    verb: form.format(**{name: f"(?P<{name}>{part})" for name, part in _PARTS.items()}) for verb, form in FORMS.items()
}


def write_draw(draw: Draw, services: Sequence[str]) -> str:
    """One line. It names its service if there are several."""
    on = draw.occasion
    verb = "hurry" if draw.amount < 0 else draw.verb
    amounts = {"time": write_duration(abs(draw.amount)), "count": draw.amount}
    rest = FORMS[verb].format(node=on.node, target=on.target, name=quote(on.name), number=on.number, **amounts)
    return (f"{on.service}: " if len(services) > 1 else "") + f"{verb} {rest}"


def read_draw(line: str, services: Sequence[str]) -> Draw:
    """The inverse of `write_draw`; without a service it is the first. Raises BadInput."""
    service, _, text = " ".join(line.split()).replace(" -> ", "->").rpartition(": ")
    verb, _, rest = text.partition(" ")
    if service and service not in services:
        raise BadInput(no_such("service", service, services, services))
    if verb not in FORMS:
        hint = nearest(verb, FORMS) or f"; valid kinds: {', '.join(FORMS)}"
        raise BadInput(f'unknown kind of random choice "{brief(verb)}"{hint}')
    if (found := re.fullmatch(_PATTERNS[verb], rest)) is None:
        form = FORMS[verb].format(**{name: name.upper() for name in _PARTS})
        raise BadInput(f'"{brief(text)}" must have the form {verb} {form}')
    parts = {"target": "", "name": POWER_LOSS, "count": "0"} | found.groupdict()
    amount = read_duration(parts["time"]) if "time" in parts else int(parts["count"])
    on = Occasion(service or services[0], parts["node"], parts["target"], unquote(parts["name"]), int(parts["number"]))
    return Draw("delay", on, -amount) if verb == "hurry" else Draw(verb, on, amount)
