"""What `playground museum run` and `playground coverage` do."""

from functools import partial
from typing import Any

import msgspec

from playground.experiments import (
    Coverage,
    HuntResult,
    Method,
    ablated,
    guided,
    heat_lines,
    heat_map,
    hunt_all,
    reached,
    refuse_bad,
    row,
    summary,
)
from playground.io import WHOLE, BadInput, outputs, prints_report, say, spread
from playground.scripts.files import load
from playground.system_api import chosen


def hunt_bugs(
    bugs: tuple[str, ...], seeds: int, first: int, jobs: int, json: str | None, repeat: int, **options: Any
) -> int:
    """Print a row for each bug as soon as its hunt ends. Returns 1 if a bug is not caught."""
    if first + seeds * repeat - 1 not in WHOLE:
        raise BadInput(f"{seeds * repeat} seeds starting at {first} would exceed the largest seed, {WHOLE.most}")
    names = chosen(bugs)
    scenario = options["scenario"]
    profiles = options["profiles"] or ("" if scenario and not (options["vary"] or options["ablate"]) else "swarm",)
    methods = [
        Method(range(first, first + seeds), scenario, profile, options["vary"], options["ignore"])
        for profile in profiles
    ]
    methods = [*dict.fromkeys((*methods, *(ablated(methods[0]) if options["ablate"] else ())))]
    refuse_bad(names, methods)
    paths = {"--json": json, "--heat-map": options["picture"]}
    written = outputs(paths, options["force"], (scenario or "",))
    found = []
    show = (lambda line: None) if prints_report(written) else say
    for method in methods:
        for result in hunt_all(names, method, jobs, repeat):
            found.append(result)
            if len(found) % repeat == 0:
                show(row(found[-repeat:], max(map(len, names))))
        show((f"{method.name}: " if len(methods) > 1 else "") + summary(found[-len(names) * repeat :]))
    if len(methods) > 1:
        show("\n".join(["", *heat_lines(found)]))
    for option, output in written.items():
        output.write((_as_json(found, first, seeds) + "\n" if option == "--json" else heat_map(found)).encode())
    return int({hunt.name for hunt in found if hunt.result in ("caught", "equivalent")} != set(names))


def _as_json(found: list[HuntResult], first: int, seeds: int) -> str:
    bugs = [msgspec.structs.asdict(result) for result in found]
    return msgspec.json.encode({"museum": bugs, "first_seed": first, "seeds": seeds}).decode()


def show_coverage(scenario: str, seeds: int, profile: str | None, jobs: int, vary: bool) -> int:
    """Print what the seeds have reached. Returns 1 if a check fails."""

    total = Coverage()
    loaded = load(scenario)
    wanted = range(1, seeds + 1)
    plain = partial(reached, loaded.with_profile(profile))
    for coverage in guided(loaded, profile or "swarm", wanted, jobs) if vary else spread(plain, wanted, jobs):
        total.add(coverage)
    say("\n".join(total.lines()))
    return int(bool(total.failures))
