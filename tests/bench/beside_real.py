"""Holds the simulator against real Kafka, etcd, Cassandra and ZooKeeper, on the same chaos scripts.

    beside_real.py [PATTERN ...]                 the chosen experiments, against their stored real values
    beside_real.py --draw FOLDER --predict SEED  draw experiments, and store what the simulator says
    beside_real.py --draw FOLDER --predict-own   the same for scripts that you have put there
    beside_real.py --draw FOLDER --runs 3        measure them, and compare with that prediction
    beside_real.py --draw FOLDER --today         compare their real values with today's code
    beside_real.py MY.chaos --runs 3             measure any script, and compare

`--runs` measures until each experiment has that many stored runs, so an interrupted measurement continues. That needs
root on Linux, nftables, Java 17, Maven and Go, and so does `--predict` without `--start-times`. All real processes run
in a network namespace of their own, and end with this one.

Run alone: python tests/bench/beside_real.py
"""

from __future__ import annotations

import argparse
from collections.abc import Iterable, Iterator
from fnmatch import fnmatch
from pathlib import Path
from typing import Any

from figures import Figure
from real_systems import prediction, store, tables
from real_systems.accuracy import accuracy
from real_systems.cluster import Stuck
from real_systems.comparison import SEEDS, Pair, pairs_of
from real_systems.drawing import draw
from real_systems.experiment import FOLDER, Experiment, experiments_in, read_experiment
from real_systems.measuring import SYSTEMS, Places, enter_namespace, measure, start_time_of

from playground.io.errors import BadInput

TREE = Path(__file__).resolve().parents[2]
BUILD = TREE / "build" / "real"
BLIND = FOLDER.with_name("blind")
USUAL_SYSTEMS = ("etcd", "kafka", "cassandra")
"""Those of the draw in `BLIND`. ZooKeeper has a draw of its own."""
PUBLISHED_DRAWS = (BLIND, BLIND.with_name("blind_zookeeper"))
"""The manual's main table of accuracy covers these draws together."""
MANUAL = TREE / "docs" / "reference" / "compared.md"
END = "<!-- end of what it writes -->"


def predict(chosen: argparse.Namespace) -> None:
    prediction.refuse_used(chosen.draw)
    if chosen.start_times:
        start_times = dict(zip(chosen.systems, chosen.start_times, strict=True))
    else:
        enter_namespace(chosen.systems, chosen.cache)
        start_times = {system: round(start_time_of(system, chosen.cache), 2) for system in chosen.systems}
    print("Start times:", ", ".join(f"{system} {time} s" for system, time in start_times.items()))
    chosen.draw.mkdir(parents=True, exist_ok=True)
    for name, script in draw(chosen.predict, chosen.count, start_times).items():
        (chosen.draw / f"{name}.chaos").write_text(script, encoding="utf-8")
    store_prediction(chosen)


def store_prediction(chosen: argparse.Namespace) -> None:
    experiments = experiments_in(chosen.draw)
    if not experiments or any(chosen.draw.glob("*.json")):
        raise SystemExit(f"{chosen.draw} must have scripts, and neither a prediction nor real values.")
    values = prediction.simulate_all(experiments, range(1, chosen.seeds + 1), chosen.jobs)
    prediction.write(experiments, values, prediction.origin_of(chosen.predict), chosen.draw)
    print(f"{len(experiments)} scripts and their predictions are in {chosen.draw}.", *failures(values), sep="\n")


def select(chosen: argparse.Namespace) -> tuple[list[Experiment], Path]:
    """The experiments, and the usual file of their real values."""
    if not chosen.draw and all(pattern.endswith(".chaos") for pattern in chosen.patterns):
        return [read_experiment(absolute(file)) for file in chosen.patterns], BUILD / store.MEASURED.name
    folder = chosen.draw or FOLDER
    experiments = [each for each in experiments_in(folder) if any(fnmatch(each.name, one) for one in chosen.patterns)]
    return experiments, folder / store.MEASURED.name if chosen.draw else store.MEASURED


def compare(experiments: list[Experiment], measured: dict[str, Any], chosen: argparse.Namespace) -> bool:
    """Print the tables. Returns False if a chosen experiment differs without a known reason."""
    done = [each for each in experiments if "figures" in measured.get(each.name, {})]
    if not done:
        raise SystemExit("No such experiment has real values; measure it with --runs.")
    if chosen.draw and not chosen.today:
        values = prediction.read(chosen.draw)
    else:
        values = prediction.simulate_all(done, range(1, chosen.seeds + 1), chosen.jobs)
    pairs = all_pairs(done, values, measured)
    rows = tables.all_values(pairs) if chosen.values else tables.medians(pairs)
    score = accuracy(done, pairs) if chosen.draw else tables.score(pairs)
    remarks = [*failures(values), *gaps(experiments, measured), ""]
    print("\n".join([*score, *remarks, *rows]))
    if chosen.write:
        publish(chosen.draw, pairs, remarks)
    if done[0].file.parent != FOLDER:
        return True
    surprises = sum(pair.is_surprise for pair in pairs)
    return Figure("figures that differ from the real systems' without a known reason", surprises, at_most=0).record()


def all_pairs(experiments: list[Experiment], values: prediction.Values, measured: dict[str, Any]) -> list[Pair]:
    return [pair for each in experiments for pair in pairs_of(each, values[each.name], measured[each.name]["figures"])]


def stored_pairs(drawn: Path) -> list[Pair]:
    """Pair the stored predictions of a draw with its real values."""
    return all_pairs(experiments_in(drawn), prediction.read(drawn), store.read(drawn / store.MEASURED.name))


def failures(values: prediction.Values) -> Iterator[str]:
    for name, figures in values.items():
        if failed := sum(verdict != "pass" for verdict in figures["verdict"]):
            yield f"`{name}` does not pass in {failed} of its simulated runs."


def gaps(experiments: list[Experiment], measured: dict[str, Any]) -> Iterator[str]:
    for experiment in experiments:
        entry = measured.get(experiment.name, {})
        if "stuck" in entry:
            yield f"`{experiment.name}` got stuck in {len(entry['stuck'])} of its real runs, which are left out."
        if "figures" not in entry:
            yield f"`{experiment.name}` has no real values."


def overall_accuracy() -> Iterator[str]:
    """Format the accuracy of the stored predictions of all published draws as one table."""
    experiments = [each for folder in PUBLISHED_DRAWS for each in experiments_in(folder)]
    return accuracy(experiments, [pair for folder in PUBLISHED_DRAWS for pair in stored_pairs(folder)])


def publish(drawn: Path | None, pairs: list[Pair], remarks: list[str]) -> None:
    """Write the results of a draw, or of the chosen experiments, into the manual."""
    differing = {pair.experiment for pair in pairs if not pair.agrees}
    rows = tables.medians([pair for pair in pairs if pair.experiment in differing])
    write_block(f"--draw {drawn.name} --write" if drawn else "--write", [*tables.totals(pairs), *remarks, *rows])
    if drawn:
        write_block("--draw --write, from all draws", overall_accuracy())


def write_block(label: str, lines: Iterable[str]) -> None:
    """Replace the block of the manual that has this label."""
    text = "\n".join(lines)
    begin = f"<!-- written by tests/bench/beside_real.py {label} -->"
    before, _, rest = MANUAL.read_text(encoding="utf-8").partition(begin)
    if END not in rest:
        raise SystemExit(f"{MANUAL.name} needs the lines {begin} and {END}.")
    MANUAL.write_text(f"{before}{begin}\n\n{text}\n\n{rest[rest.index(END) :]}", encoding="utf-8")


def absolute(text: str) -> Path:
    return Path(text).resolve()


def arguments() -> argparse.Namespace:
    options = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = options.add_argument
    add("patterns", nargs="*", default=["*"], help="names of experiments, such as 'etcd-*', or files of scripts")
    add("--draw", type=absolute, nargs="?", const=BLIND, metavar="FOLDER", help="by default, real_systems/blind")
    add("--predict", type=int, metavar="SEED", help="make the draw, and store the prediction")
    add("--predict-own", action="store_true", help="store the prediction for the scripts that the folder has")
    add("--count", type=int, default=24, help="of the experiments that are drawn")
    add("--systems", nargs="+", choices=SYSTEMS, default=USUAL_SYSTEMS, help="of a draw; by default the first three")
    add("--start-times", type=float, nargs="+", metavar="SECONDS", help="of these systems; otherwise they are measured")
    add("--today", action="store_true", help="simulate a draw anew; its stored prediction stays")
    add("--seeds", type=int, default=len(SEEDS), help="of each simulated experiment")
    add("--jobs", type=int, help="how many processes simulate")
    add("--values", action="store_true", help="print the value of every run")
    add("--write", action="store_true", help="put the tables into the manual")
    add("--runs", type=int, default=0, help="measure until each experiment has so many")
    add("--cache", type=absolute, default=BUILD / "cache", help="for the downloaded systems")
    add("--raw", type=absolute, default=BUILD / "raw", help="for the logs of each run")
    add("--file", type=absolute, help="for the measured values")
    chosen = options.parse_args()
    is_predicting = chosen.predict is not None or chosen.predict_own
    if is_predicting and (chosen.runs or not chosen.draw):
        options.error("--predict needs --draw, and --runs comes in a command of its own")
    if chosen.start_times and len(chosen.start_times) != len(chosen.systems):
        options.error(f"--start-times needs one time for each of {', '.join(chosen.systems)}")
    if chosen.write and (chosen.today or chosen.patterns != ["*"]):
        options.error("--write publishes all experiments, and of a draw only its stored prediction")
    return chosen


def main() -> int:
    chosen = arguments()
    if chosen.predict is not None:
        predict(chosen)
        return 0
    if chosen.predict_own:
        store_prediction(chosen)
        return 0
    experiments, usual_file = select(chosen)
    file = chosen.file or usual_file
    if chosen.runs:
        if chosen.draw:
            prediction.read(chosen.draw)  # No real run comes before its prediction.
        for experiment in experiments:
            SYSTEMS[experiment.system].check(experiment)
        file.parent.mkdir(parents=True, exist_ok=True)
        enter_namespace({experiment.system for experiment in experiments}, chosen.cache)
        measure(experiments, chosen.runs, Places(chosen.cache, chosen.raw, file))
    return int(not compare(experiments, store.read(file), chosen))


if __name__ == "__main__":
    try:
        raise SystemExit(main())
    except (BadInput, FileNotFoundError, Stuck) as error:
        raise SystemExit(str(error)) from None
