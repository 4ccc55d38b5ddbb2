"""The commands `museum` and `coverage`. As in `main`, modules are imported only when they are needed."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import click

from playground.cli.commands import PROFILE, Commands, a_seed
from playground.io.errors import BadInput
from playground.io.ranges import MOST_JOBS, WHOLE
from playground.io.terminal import say, say_json

if TYPE_CHECKING:
    from playground.search.hunt import HuntResult

VARY = "Keep the seeds that reach something new, and vary their draws and faults."


@click.group(cls=Commands, invoke_without_command=True)
@click.pass_context
def museum(context: click.Context) -> None:
    """List bugs of distributed systems, and plant them.

    Real systems have had them, or a paper warns of them. Each changes one rule of one system.
    Without a command, lists them.
    """
    if context.invoked_subcommand is None:
        from playground.session.planted_bugs.catalogue import catalogue

        say(catalogue())


@museum.command()
@click.argument("bug")
def show(bug: str) -> None:
    """Explain a planted bug.

    Prints what it breaks, its source, the checks that should catch it, and the change as a diff.
    """
    from playground.session.planted_bugs.catalogue import description

    say(description(bug))


@museum.command()
@click.argument("bugs", nargs=-1, metavar="[BUG...]")
@click.option("--seeds", type=click.IntRange(1), default=200, show_default=True, help="The most seeds for each bug.")
@click.option("--from", "first", type=a_seed, metavar="NUMBER", default=1, show_default=True, help="The first seed.")
@click.option("--jobs", type=click.IntRange(1, MOST_JOBS), default=2, show_default=True, help="Number of processes.")
@click.option("--scenario", metavar="NAME|FILE", help="Play this scenario; by default the storm of the bug's system.")
@click.option("--json", metavar="FILE", help="Write the results as JSON; - is standard output.")
@click.option("--force", is_flag=True, help="Overwrite a file that this command did not write.")
@click.option("--profile", "profiles", multiple=True, metavar="NAME", help=f"{PROFILE} May be repeated.")
@click.option("--heat-map", "picture", metavar="FILE", help="Draw the results as SVG.")
@click.option("--vary", is_flag=True, help=VARY)
@click.option("--ablate", is_flag=True, help="Also hunt without each feature of the storm, and with `uniform`.")
@click.option("--ignore", multiple=True, metavar="CHECK", help="Let this check catch nothing. May be repeated.")
@click.option("--repeat", type=click.IntRange(1, 1_000), default=1, help="Hunts for each bug, with different seeds.")
def run(bugs: tuple[str, ...], seeds: int, first: int, jobs: int, json: str | None, repeat: int, **options: Any) -> int:
    """Plant bugs one at a time, and see which check catches each.

    Plays one seed after another until a check fails that holds without the bug. BUG is a name from the list, a system,
    or `benchmark`; by default all are planted. The storm is a swarm, unless a scenario or a profile is given. Exit code
    1 if a bug is not caught.
    """
    from playground.io.output_file import outputs
    from playground.search.hunt import Method, ablated, hunt_all, refuse_bad
    from playground.search.kill_matrix import heat_lines, heat_map, row, summary
    from playground.session.planted_bugs.catalogue import chosen

    if first + seeds * repeat - 1 not in WHOLE:
        raise BadInput(f"{seeds * repeat} seeds from {first} on exceed the largest seed, {WHOLE.most}")
    names, scenario = chosen(bugs), options["scenario"]
    profiles = options["profiles"] or ("" if scenario and not (options["vary"] or options["ablate"]) else "swarm",)
    methods = [
        Method(range(first, first + seeds), scenario, each, options["vary"], options["ignore"]) for each in profiles
    ]
    methods = [*dict.fromkeys((*methods, *(ablated(methods[0]) if options["ablate"] else ())))]
    refuse_bad(names, methods)
    paths = {"--json": None if json == "-" else json, "--heat-map": options["picture"]}
    written = outputs(
        {name: path for name, path in paths.items() if path is not None}, options["force"], (scenario or "",)
    )
    found, show = [], say if json != "-" else lambda line: None
    for method in methods:
        for each in hunt_all(names, method, jobs, repeat):
            found.append(each)
            if len(found) % repeat == 0:
                show(row(found[-repeat:], max(map(len, names))))
        show(f"{method.name}: " * (len(methods) > 1) + summary(found[-len(names) * repeat :]))
    if len(methods) > 1:
        show("\n".join(["", *heat_lines(found)]))
    for option, output in written.items():
        output.write((_as_json(found, first, seeds) + "\n" if option == "--json" else heat_map(found)).encode())
    if json == "-":
        say_json(_as_json(found, first, seeds))
    return int({each.name for each in found if each.result in ("caught", "equivalent")} != set(names))


@click.command()
@click.argument("scenario", metavar="NAME|FILE")
@click.option("--seeds", type=click.IntRange(1, 10**6), default=20, show_default=True, help="Number of seeds, from 1.")
@click.option("--profile", metavar="NAME", help=PROFILE)
@click.option("--jobs", type=click.IntRange(1, MOST_JOBS), default=2, show_default=True, help="Number of processes.")
@click.option("--vary", is_flag=True, help=VARY)
def coverage(scenario: str, seeds: int, profile: str | None, jobs: int, vary: bool) -> int:
    """Show which rules a scenario reaches, and under which faults.

    Each cell counts the runs in which a rule was followed while a kind of fault was under way. Rules, roles, settings
    and `sometimes` conditions that no run reached are listed below. Exit code 1 if a check fails.
    """
    from functools import partial

    from playground.io.processes import spread
    from playground.runs.scenario import load
    from playground.search.coverage import Coverage, guided, reached

    total, story, wanted = Coverage(), load(scenario), range(1, seeds + 1)
    plain = partial(reached, story.with_profile(profile))
    for each in guided(story, profile or "swarm", wanted, jobs) if vary else spread(plain, wanted, jobs):
        total.add(each)
    say("\n".join(total.lines()))
    return int(bool(total.failures))


def _as_json(found: list[HuntResult], first: int, seeds: int) -> str:
    import msgspec

    bugs = [msgspec.structs.asdict(each) for each in found]
    return msgspec.json.encode({"museum": bugs, "first_seed": first, "seeds": seeds}).decode()
