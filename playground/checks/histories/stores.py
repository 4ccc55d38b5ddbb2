"""The folders in which Jepsen and Maelstrom keep their runs, and what a run's log says about its test.

A run is `store/NAME/TIME/`, with `history.edn`, `history.txt` and `jepsen.log`. The log begins with the test's options.
"""

import re
from contextlib import suppress
from itertools import islice
from pathlib import Path

import msgspec

from playground.checks.histories.encodings import text_lines
from playground.io import BadInput, opened, visible

HISTORIES = ("history.edn", "history.json", "history.jsonl", "history.txt", "jepsen.log")
"""In the order of preference: the earlier ones have more of each event."""
BINARY_STORES = ("test.jepsen", "test.fressian")
FOLDER_NAMES = (
    *("broadcast", "echo", "g-counter", "g-set", "kafka", "lin-kv", "pn-counter", "unique-ids"),
    *("txn-list-append", "txn-rw-register"),
)
"""Maelstrom names the folder of a test after its workload."""
WORKLOADS = (*FOLDER_NAMES, "bank", "long-fork", "list-append", "rw-register")
"""Names that mean the same in every test. Others, such as `set` and `append`, do not."""
HEAD = 1_000
"""The lines of a log in which the options are looked for."""


class StoreFacts(msgspec.Struct, frozen=True):
    """What a run says about its test. `source` says where, as in "jepsen.log"."""

    source: str = ""
    workload: str | None = None
    consistency: tuple[str, ...] = ()
    subscribes: bool = False
    total_amount: int | None = None
    accounts: tuple[str, ...] = ()
    negative_balances: bool = False


def stated_in(head: str, source: str) -> StoreFacts:
    """The options in the beginning of a log."""

    def option(name: str) -> list[str]:
        found = re.search(rf"^[ {{]:(?:{name})\s+(#?[\[({{][^\])}}]*|[^\s,}}]+)", head, re.MULTILINE)
        return re.findall(r"[-\w+]+", found[1]) if found and found[1] != "nil" else []

    total = "".join(option("total-amount"))
    return StoreFacts(
        source,
        next((name for name in option("workload")[:1] + option("name")[:1] if name in WORKLOADS), None),
        tuple(option("consistency-models") or option("expected-consistency-model")),
        "subscribe" in option("sub-via"),
        int(total) if re.fullmatch("-?[0-9]{1,30}", total) else None,
        tuple(option("accounts")),
        option(r"negative-balances\?") == ["true"],
    )


def stated_beside(path: str) -> StoreFacts:
    """What the run of this history file states in its log, or else by the name of its folder."""
    file = Path(path).resolve()
    if file.name.removesuffix(".gz") not in HISTORIES:
        return StoreFacts()
    run = file.parent
    if run.parent.name == "independent":  # The history of one key.
        run = run.parent.parent
    if log := _first_file(run, ("jepsen.log",)):
        with suppress(BadInput), opened(log) as source:
            head = b"".join(line for _, line in islice(text_lines(source, log.name, {}), HEAD))
            if (stated := stated_in(head.decode(), log.name)) != StoreFacts(log.name):
                return stated
    is_in_a_store = run.parent.name in FOLDER_NAMES and re.match(r"\d{8}T\d{6}", run.name)
    return StoreFacts("the name of the folder", run.parent.name) if is_in_a_store else StoreFacts()


def _first_file(folder: Path, names: tuple[str, ...]) -> Path | None:
    paths = (folder / f"{name}{ending}" for name in names for ending in ("", ".gz"))
    return next((path for path in paths if path.is_file() and path.stat().st_size), None)


def history_in(path: str) -> str:
    """The history file of a run's folder, or of the latest run below a folder. Any other path is returned as it is.

    Raises BadInput.
    """
    try:
        return str(_history_in(Path(path))) if path and Path(path).is_dir() else path
    except OSError as error:
        raise BadInput(f"{visible(path)} cannot be read: {error.strerror or error}") from None


def _history_in(folder: Path) -> Path:
    if found := _first_file(folder, HISTORIES):
        return found
    name = visible(str(folder))
    if binary := _first_file(folder, BINARY_STORES):
        raise BadInput(f"{name} has only Jepsen's binary store, {binary.name}; the file to check is its history.edn.")
    if (folder / "latest").is_dir() and (found := _first_file(folder / "latest", HISTORIES)):
        return found
    below = [run for pattern in ("*/", "*/*/") for run in folder.glob(pattern) if re.match(r"\d{8}T\d{6}", run.name)]
    if runs := [found for run in sorted(below, key=lambda run: run.name) if (found := _first_file(run, HISTORIES))]:
        return runs[-1]
    raise BadInput(f"{name} cannot be read: it is a folder without a history.edn, a history.txt or a jepsen.log.")
