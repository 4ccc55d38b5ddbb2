"""The plan for `--write`: where each template goes, and what to say when the programs wait for somebody.

A writer pauses for a third to a half of the time that the first election took. It is stopped and run again after twice
that time, but not before 3 s, or 1 s for curl.
"""

import re

from msgspec.structs import replace

from playground.checks import Remark
from playground.io import BadInput, brief
from playground.text import join_with_and
from playground.usercode.testing.plan import Choice, Plan
from playground.usercode.testing.programs.observations import ProgramObservations
from playground.usercode.testing.programs.setup import is_command

PORT = re.compile(r"(?<![\w.])[0-9]{4,5}(?![\w.])")
AT_A_PROMPT = "--write 'set {key} {value}'"
BY_A_COMMAND = "--write 'client.py set {key} {value}', or --write with your curl command"


def with_writes(plan: Plan, seen: ProgramObservations) -> Plan:
    """The plan that sends the user's writes. `seen` is from a run without them. Raises BadInput."""
    setup = plan.setup
    servers = setup.peers or seen.servers
    templates = [*dict.fromkeys(text for given in setup.writes for text in _for_each_server(given, servers, seen))]
    commands = tuple(filter(is_command, templates))
    lines = [text for text in templates if text not in commands]
    # A server's own prompt may only wait for Enter to quit, so a client's is preferred.
    prompts = [node for node in seen.prompts if node not in servers] or seen.prompts
    if lines and not prompts and not seen.has_failed:
        sentence = (
            f'--write "{brief(lines[0])}" is neither a curl command nor a Python '
            "command, and no program reads standard input"
        )
        raise BadInput(f"{sentence}; if it is input for your client's prompt, add that client as another program")
    ways = [f'runs "{brief(text, 70)}"' for text in commands[:1]]
    ways += [f'types "{brief(text)}" at {join_with_and(prompts)}' for text in lines[:1]]
    ports = ", using each server's port" if len(templates) > len(setup.writes) else ""
    what = f"the test repeatedly {' and '.join(ways)}{ports}"
    plan = plan.choosing(Choice("writes", "a write template was given", what, "--write TEMPLATE", is_announced=True))
    typed = tuple((node, text.replace(r"\n", "\n")) for node in prompts for text in lines)
    return plan.with_setup(commands=commands, typed=typed)


def _for_each_server(template: str, servers: tuple[str, ...], seen: ProgramObservations) -> list[str]:
    """A template that names the port of one server is also sent to the others, since any of them may lead."""
    ports = [[str(port) for port in seen.ports_of(node)] for node in servers]
    named = [(own, port) for own in ports for port in own if port in PORT.findall(template)]
    if len(named) != 1:
        return [template]
    own, port = named[0]
    alike = (other[own.index(port)] for other in ports if len(other) == len(own))
    return [template, *(re.sub(rf"\b{port}\b", other, template) for other in alike)]


def without_writes(plan: Plan, seen: ProgramObservations) -> Plan:
    """Say how to send writes to a cluster that elects a leader, and gets no request."""
    setup = plan.setup
    has_clients = setup.client or setup.writes or {*seen.programs} - {*setup.peers, *seen.servers} - {*seen.prompts}
    has_data = setup.promises.get("commit_index") or setup.has_input
    if not setup.is_cluster or seen.first_election is None or has_clients or has_data:
        return plan
    flag = AT_A_PROMPT if seen.prompts else BY_A_COMMAND
    plan = replace(plan, choices=tuple(choice for choice in plan.choices if choice.topic != "logs"))  # This is why.
    return plan.choosing(Choice("writes", "no client writes", "only elections were tested", flag, narrows=True))


def doubting_idleness(plan: Plan, seen: ProgramObservations) -> Plan:
    """Forbid a pass if the writes do not work, or if the programs do nothing until somebody asks them."""
    setup = plan.setup
    lives = [life for _, life in seen.lives]
    holds_elections = len({step.reading.term for step in seen.consensus_steps}) > 1
    has_work = holds_elections or setup.client or setup.writes or setup.has_stated_property or seen.has_called()
    if seen.has_crashed or any(death.is_own for life in lives for death in life.raised):  # The runs report it.
        return plan
    if setup.writes and not any(life.writes for life in lives):
        why = next((life.write_failure for life in lives if life.write_failure), "no program accepted it")
        fact = f"without faults, no write succeeds ({brief(why, 200)})"
        advice = "compare --write with what you would type"
    elif has_work or not setup.is_cluster or len(seen.listeners) < 2 or any(life.has_tried for life in lives):
        return plan
    elif seen.prompts:
        fact = f"{join_with_and(seen.prompts)} {'wait' if seen.prompts[1:] else 'waits'} for input"
        advice = f'end the program\'s command line with "< FILE" to supply input from a file, or add {AT_A_PROMPT}'
    else:
        fact = "the programs wait for requests and send nothing on their own"
        advice = f"add {BY_A_COMMAND}"
    return replace(plan, is_futile=True).remarking(Remark("waiting", fact, advice), forbids_a_pass=True)
