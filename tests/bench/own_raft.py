"""How many classic bugs `playground explore` catches in a user's own Raft, and how long that takes.

Each bug is one change to `scripts/mini_raft.py`. A language model wrote both, from the rules of the Raft paper. The
time includes shrinking the first failure and repeating it in the simulator. With `--others`, the nodes and bugs are
those of `tests/helpers/own_bugs.py`. With `--correct`, each is searched without a bug, and a failure is a false alarm.

Run alone: python tests/bench/own_raft.py [--others | --correct] [--only NAME...] [--seconds 20] [--from 1]
"""

from __future__ import annotations

import argparse
import sys
import tempfile
from pathlib import Path
from time import process_time

from figures import Figure

from playground.experiments.own_nodes import Searched, search_node
from playground.usercode.testing.preparation import prepare_scenario

sys.path += [str(Path(__file__).parents[2]), str(Path(__file__).parents[1])]  # Or tests/playground hides the package.
from helpers import own_bugs

CORRECT = Path(__file__).with_name("scripts") / "mini_raft.py"

BUGS = {
    "vote-not-saved": ('            self.save("vote", [self.term, self.voted_for])\n', ""),
    "log-not-saved": ('                self.save("log", self.log)\n                break', "                break"),
    "logs-not-compared": (" and fresh\n", "\n"),
    "only-lengths-compared": (
        '(message["last_term"], message["last"]) >= (self.term_at(len(self.log)), len(self.log))',
        'message["last"] >= len(self.log)',
    ),
    "old-vote-counted": (' or message["term"] != self.term or not message["granted"]', ' or not message["granted"]'),
    "vote-counted-twice": ('        if message["src"] not in self.votes:\n    ', ""),
    "old-term-committed": ("if self.term_at(index) == self.term:", "if True:"),
    "log-always-truncated": ("if place >= len(self.log) or self.log[place][0] != entry[0]:", "if True:"),
    "unverified-entries-committed": ("prev + len(entries)))\n\n", "len(self.log)))\n\n"),
    "stale-read": (
        '        if self.role == "leader":\n            self.log.append',
        '        if self.role == "leader" and message["type"] == "read":\n'
        "            self.reply(message, **self.apply(message))\n"
        '        elif self.role == "leader":\n            self.log.append',
    ),
}


HARMLESS = ("unverified-entries-committed",)
"""A leader never steps back more than four entries before a conflict, and sends twenty. So each message either reaches
the leader's commit index or replaces the follower's stale entries, and the missing limit never matters."""


def sources(others: bool, correct: bool) -> dict[str, str]:
    """The text of each node, by name."""
    raft = CORRECT.read_text(encoding="utf-8")
    if correct:
        return {"mini_raft": raft} | {name: own_bugs.source_of(name) for name in own_bugs.CORRECT}
    if others:
        return {name: own_bugs.source_of(name) for name in own_bugs.BUGS}
    assert all(raft.count(old) == 1 for old, _ in BUGS.values()), "Each bug must change one place."
    return {name: raft.replace(*change) for name, change in BUGS.items()}


def hunt(source: str, seed: int, limit: float) -> tuple[Searched, float]:
    """The result of a search in this process, and its processor seconds."""
    with tempfile.TemporaryDirectory() as folder:
        (file := Path(folder, "node.py")).write_text(source, encoding="utf-8")
        began = process_time()
        scenario = prepare_scenario(str(file)).scenario

        def goes_on(so_far: Searched) -> bool:
            return so_far.failure is None and process_time() - began < limit

        found = search_node(scenario, 10**12, seed=seed, goes_on=goes_on)
        return found, process_time() - began


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    options.add_argument("--others", action="store_true", help="take the bugs of other algorithms")
    options.add_argument("--correct", action="store_true", help="count false alarms")
    options.add_argument("--only", nargs="+", help="the names of the bugs or nodes to take")
    options.add_argument("--seconds", type=float, default=20, help="of processor time for each")
    options.add_argument("--from", dest="seed", type=int, default=1, help="the seed")
    chosen, caught, troubles = options.parse_args(), 0, 0
    nodes = sources(chosen.others, chosen.correct)
    names = chosen.only or [each for each in nodes if each not in HARMLESS]
    for name in names:
        found, took = hunt(nodes[name], chosen.seed, chosen.seconds)
        failure = found.failure
        caught += failure is not None and (chosen.correct or took <= chosen.seconds)
        troubles += len(found.evidence.doubts)
        remarks = [remark.fact for remark in (*found.evidence.doubts, *found.evidence.remarks)]
        told = f"{failure.check}, {failure.steps} steps, {len(failure.story)} lines" if failure else "no failure"
        print(f"  {name:40}{took:5.1f} s {found.steps:9,} steps  {told}", *remarks, flush=True)
    Figure("failures that the simulator did not repeat", troubles, "failures").report()
    Figure(f"{'false alarms in' if chosen.correct else 'caught of'} {len(names)}", caught, "nodes").report()
    return 0


if __name__ == "__main__":
    sys.exit(main())
