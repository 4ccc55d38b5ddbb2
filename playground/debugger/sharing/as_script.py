"""Writes a run of the dashboard's cluster as a chaos script, with about one line for each action."""

import json
from bisect import bisect_left
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress

import tomli_w
from msgspec.structs import replace

from playground.cluster import Intervention, Recording, Session, adds_node, carry_out, play_again, would_wait
from playground.config import CLUSTERS, TILES, differences, key_of, named_cluster, varied
from playground.debugger.sharing.final_outcomes import FinalOutcomes, final_outcomes
from playground.debugger.sharing.script_checks import PlacedStep
from playground.debugger.sharing.script_notes import Preface
from playground.debugger.sharing.sharing import as_scenario, timed_step, timed_steps
from playground.debugger.time_travel import Caption
from playground.io import SIGNATURE, VERSION, BadInput, write_duration
from playground.language import parse, write_command
from playground.model import (
    Ask,
    Choice,
    Command,
    Group,
    Named,
    OnLinks,
    Partition,
    Some,
    Spec,
    Wait,
    Who,
    nodes_of,
    request_of,
)
from playground.record import may_fail_line
from playground.runner import check_names
from playground.scripts.files import (
    SETTLE,
    SETTLE_KEY,
    Scenario,
    as_comment,
    read_scenario,
    script_scenario,
    tiles_comment,
)

TITLE = "A session on the screen"
ADD_NODE = "add node"
MARKER = f"{SIGNATURE} {VERSION}"
"""Tells a reader that the steps repeat a recording (see `saved_steps`)."""
NO_PREFACE = Preface()
NO_WAIT = "wait 0s\n"
"""A script needs a step, and one that starts with a check would get a warm-up that the run did not have."""

Inserts = Sequence[Caption | PlacedStep]
"""The captions and the steps that go between the commands. They lie within the run, and are in its order."""


def script_of_run(
    run: Recording,
    seen: Collection[str] = (),
    captions: Inserts = (),
    preface: Preface = NO_PREFACE,
    with_trial: bool = True,
) -> str | None:
    """A script with the same history up to the run's end; None if `use` and `set` cannot describe its cluster.

    Its report has at least the services that the user has `seen`. Its walkthrough shows their tiles, and stops at the
    `captions`. It keeps the comments and the `set expect.` lines of the `preface`.

    Unless it is written `with_trial`, nothing is simulated, and its steps may fail where `needs_trial` holds.
    """
    source = preface.scenario
    header = header_of(run, source)
    if not header:
        return None
    steps, may_fail = _steps(run, header, with_trial, captions)
    if (settle := _stated_settle(preface)) is not None:
        header = header.removesuffix("\n") + f"set {SETTLE_KEY}={write_duration(settle)}\n\n"
    header = accepting(header, _all_accepted(run, preface, may_fail))
    if seen and not _has_usual_tiles(run, seen):
        header = header.removesuffix("\n") + tiles_comment(tuple(seen)) + "\n"
    return preface.added_to(header + steps, tuple(seen))


def _stated_settle(preface: Preface) -> int | None:
    """Return the time to recover (us), if the original script sets it."""
    source = preface.scenario
    return source.expect.settle if source is not None and SETTLE_KEY in source.script_text else None


def _all_accepted(run: Recording, preface: Preface, may_fail: Sequence[str]) -> tuple[str, ...]:
    """Return the checks that the run's source allows to fail, followed by those in `may_fail`."""
    stated = preface.accepted if preface.scenario is None else preface.scenario.expect.may_fail
    known = check_names(run.spec)  # Other settings may have removed a check.
    return tuple(dict.fromkeys((*(name for name in stated if name in known), *may_fail)))


def accepting(header: str, checks: Sequence[str]) -> str:
    """Add the line that lets these checks fail to the result of `header_of`."""
    return header.removesuffix("\n") + may_fail_line(checks) + "\n\n" if checks else header


def _has_usual_tiles(run: Recording, seen: Collection[str]) -> bool:
    """Return whether a walkthrough would choose these tiles by itself: the first ones, if no other gets a request."""
    first_services = tuple(service.name for service in run.spec.services[:TILES])
    commands = (parse(recorded.text) for recorded in run.interventions if recorded.is_request)
    addressed = {command.service for command in commands if isinstance(command, Ask)}
    return tuple(seen) == first_services and addressed <= set(first_services)


def header_of(run: Recording, source: Scenario | None = None) -> str:
    """The lines above a script's steps; empty if `use` and `set` cannot describe the run's cluster.

    Names of nodes and the settings of single clients can only be repeated from the script that is the run's `source`.
    """
    found = _cluster_of(run)
    if found is None and source is not None:
        found = _cluster_from(source, run)
    return "" if found is None else _header(*found, run.seed)


def _header(name: str, settings: Sequence[str], seed: int | str) -> str:
    lines = (MARKER, f"use {name}", *(f"set {setting}" for setting in settings), f"seed {seed}")
    return "".join(f"{line}\n" for line in lines) + "\n"


def as_file(
    run: Recording,
    path: str,
    seen: Collection[str] = (),
    captions: Inserts = (),
    preface: Preface = NO_PREFACE,
    with_trial: bool = True,
) -> str:
    """A script, unless the path ends in .toml or the cluster needs TOML. Only a script has the `captions`."""
    if not path.lower().endswith(".toml"):
        return script_of_run(run, seen, captions, preface, with_trial) or _as_full_scenario(run, preface, with_trial)
    if any(service.name in seen for service in run.spec.services[TILES:]):
        return _as_full_scenario(run, preface, with_trial)  # With a preset, the brief report would omit that service.
    match _cluster_of(run):
        case (name, []):
            return _as_scenario_on_preset(run, name, preface, with_trial)
    return _as_full_scenario(run, preface, with_trial)


def _as_scenario_on_preset(run: Recording, preset: str, preface: Preface, with_trial: bool) -> str:
    steps, may_fail = _steps(run, header_of(run), with_trial)
    expect: dict[str, object] = {}
    if (settle := _stated_settle(preface)) is not None:
        expect["settle"] = write_duration(settle)
    if accepted := _all_accepted(run, preface, may_fail):
        expect["may_fail"] = accepted

    tables: dict[str, object] = {"title": preface.title or TITLE}
    if preface.introduction:
        tables["story"] = "\n\n".join(preface.introduction)
    tables |= {"use": preset, "seed": run.seed, "steps": steps}
    if expect:
        tables["expect"] = expect
    return f"{MARKER}\n" + tomli_w.dumps(tables, multiline_strings=True)


def _as_full_scenario(run: Recording, preface: Preface, with_trial: bool) -> str:
    def read(draft: Recording) -> Scenario:
        return read_scenario(as_scenario(draft, TITLE), TITLE, "save")

    outcomes = final_outcomes(run, read) if with_trial else FinalOutcomes(run)
    settle = _stated_settle(preface) or SETTLE
    story = "\n\n".join(preface.introduction)
    accepted = _all_accepted(run, preface, outcomes.may_fail)
    return as_scenario(outcomes.run, preface.title or TITLE, settle, story, accepted)


def _cluster_of(run: Recording) -> tuple[str, list[str]] | None:
    """The name for `use` that needs the fewest settings, and those settings."""
    if run.plant or not isinstance(run.seed, int):
        return None
    spec = replace(run.spec, script_rules=True)
    ways = {name: _settings_for(spec, named_cluster(name, "save")) for name in CLUSTERS}
    found = [(name, settings) for name, settings in ways.items() if settings is not None]
    return min(found, key=lambda way: len(way[1]), default=None)


def _cluster_from(source: Scenario, run: Recording) -> tuple[str, list[str]] | None:
    """Return the preset and the settings of a script, followed by those in which the run's cluster differs from it."""
    if run.plant or not isinstance(run.seed, int) or not source.cluster:
        return None
    spec = replace(run.spec, script_rules=True)
    with suppress(BadInput):
        stated = _spec_of(source.cluster, source.stated)
        if (changes := _settings_for(spec, stated)) is not None:
            settings = list({key_of(setting): setting for setting in (*source.stated, *changes)}.values())
            if _spec_of(source.cluster, settings) == spec:
                return source.cluster, settings
    return None


def _spec_of(name: str, settings: Sequence[str]) -> Spec:
    """Return the cluster of a script with this header. Raises BadInput."""
    return script_scenario(_header(name, settings, 1) + "wait 1s\n", TITLE, "save").spec


def _settings_for(spec: Spec, base: Spec) -> list[str] | None:
    """The settings that make `spec` of `base`; None if there are none."""
    services = [service.name for service in spec.services]
    offered = [service.name for service in base.services]
    is_fewer = set(base.clients) <= set(spec.clients) and set(services) < set(offered)
    if services != offered and not is_fewer:
        return None
    # Other settings follow these three, and then need no line.
    settings = [f"services={json.dumps(services)}"] if is_fewer else []
    if len(spec.nodes) != len(base.nodes):
        settings.append(f"nodes={len(spec.nodes)}")
    if base.load.capacity and not spec.load.capacity:
        settings.append("capacity=0")
    with suppress(BadInput):
        for _ in range(2):  # A setting may bring others along, which the second round sets back.
            differing = differences(spec, varied(base, settings))
            settings += (f"{key}={json.dumps(value)}" for key, value in differing.items())
            if varied(base, settings) == spec:
                return settings
    return None


def _steps(run: Recording, header: str, with_trial: bool, captions: Inserts = ()) -> tuple[str, tuple[str, ...]]:
    """Return the lines of the steps, and the checks that the script must accept as failing."""

    def read(draft: Recording) -> Scenario:
        return script_scenario(header + timed_steps(draft), TITLE, "save")

    by_place = dict(_actions(run, with_trial))
    draft = replace(run, interventions=tuple(by_place.values()))
    actions, may_fail = final_outcomes(draft, read) if with_trial else FinalOutcomes(draft)
    if not captions:
        return timed_steps(actions) or NO_WAIT, may_fail

    last_command = actions.interventions[-1:]
    if last_command and captions[-1].commands > max(by_place) and last_command[0].at == run.until:
        # A caption below the last step would stop after the wait that a script adds there, so write that wait out.
        aftermath = read(actions).lines[-1].step
        assert isinstance(aftermath, Wait), "A script that ends with a command gets a final wait."
        actions = replace(actions, until=run.until + aftermath.duration)
    places = list(by_place)
    renumbered = [caption._replace(commands=bisect_left(places, caption.commands)) for caption in captions]
    steps = "".join(_captioned_steps(actions, renumbered))
    starts_with_check = any(isinstance(item, PlacedStep) and item.at == item.commands == 0 for item in captions)
    if starts_with_check or not timed_steps(actions):
        steps = NO_WAIT + steps
    return steps.lstrip("\n"), may_fail


def _captioned_steps(run: Recording, captions: Inserts) -> Iterator[str]:
    """Yield the lines of `timed_steps` and the captions, with the waits that make each caption stop at its instant.

    A caption stops where the step below it starts. A `wait` starts immediately, but an `at` only at its time.
    """
    now = 0
    for place, command in enumerate((*run.interventions, None)):
        end = run.until if command is None else command.at
        own_captions = [caption for caption in captions if caption.commands == place]
        has_steps = any(isinstance(caption, PlacedStep) for caption in own_captions)
        for caption in own_captions:
            if command is None or caption.at < end or has_steps:
                yield _wait(caption.at - now)
                now = caption.at
            elif own_captions[0].at < end:
                yield _wait(end - now)
                now = end
            if isinstance(caption, PlacedStep):
                yield f"{caption.text}\n"
                now += caption.duration
            else:
                yield as_comment(caption.text, caption.markup)

        if command is None or (own_captions and own_captions[-1].at < end):
            yield _wait(end - now)
        if command is not None:
            yield f"{timed_step(command)}\n"
        now = end


def _wait(duration: int) -> str:
    return f"wait {write_duration(duration)}\n" if duration else ""


def _actions(run: Recording, with_trial: bool) -> Iterator[tuple[int, Intervention]]:
    """Yield the recorded commands with their places, in the user's own terms where those are certain to do the same."""
    session = Session(replace(run.spec, script_rules=True), run.seed) if with_trial else None
    place = 0
    machines: list[Who] = [Named(name) for name in (*run.spec.nodes, *run.spec.clients)]
    while place < len(run.interventions):
        recorded = run.interventions[place]
        covered = 0 if session is None else _covered_by_add_node(session, run, place)
        command = parse(recorded.text)
        if isinstance(command, Ask) and adds_node(command):
            machines += (who for who in nodes_of(command.request) if who not in machines)
        if isinstance(command, Partition | OnLinks):
            yield place, replace(recorded, text=write_command(_with_star(command, tuple(machines), run.spec.clients)))
        else:
            yield place, replace(recorded, text=ADD_NODE if covered else _as_typed(recorded))
        place += covered or 1


def _with_star(command: Partition | OnLinks, machines: Group, clients: Sequence[str]) -> Command:
    """The command with `*` for all other `machines`. The last clients are spare ones, which the screen hides."""
    star = (Some(Choice.EVERYONE),)
    if isinstance(command, OnLinks):
        sources, targets = (star if end == machines else end for end in (command.sources, command.targets))
        return replace(command, sources=sources, targets=targets)
    sides = list(command.groups)
    servers_first = sorted(machines, key=lambda who: who in [Named(name) for name in clients])
    for place, side in enumerate(command.groups):
        elsewhere = {who for other in (*sides[:place], *sides[place + 1 :]) for who in other}
        if Named(clients[-1]) in side and side == tuple(who for who in servers_first if who not in elsewhere):
            sides[place] = star
    return Partition(tuple(sides))


def _covered_by_add_node(session: Session, run: Recording, place: int) -> int:
    """How many commands from `place` on are just what `add node` does; 0 if it would do anything else.

    That depends on the state of the cluster, so `session` replays the run up to there, and a copy tries the line.
    """
    first = run.interventions[place]
    command = parse(first.text)
    if not (isinstance(command, Ask) and adds_node(command)):
        return 0
    play_again(session, replace(run, interventions=run.interventions[:place]), first.at)
    trial = session.fork()
    if would_wait(trial, parse(ADD_NODE)):
        return 0
    with suppress(BadInput):
        carry_out(trial, parse(ADD_NODE), "save", {})
    tried = trial.interventions[place:]
    recorded = [replace(intervention, reason="") for intervention in run.interventions[place : place + len(tried)]]
    return len(tried) if tried == recorded else 0


def _as_typed(recorded: Intervention) -> str:
    """A request such as `add consumer` stays as it was typed, unless it depends on chosen nodes or on a file."""
    with suppress(BadInput):
        if isinstance(typed := parse(recorded.typed or recorded.text), Ask) and not nodes_of(typed.request):
            row = request_of(type(typed.request))
            if row is not None and row.read_in is None and row.resolve is None:
                return write_command(typed)
    return recorded.text
