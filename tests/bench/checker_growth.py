"""How time and memory of each model of `playground check` grow with ten times the operations, on valid histories and
on those of a store that loses some or all writes.

Run alone: python tests/bench/checker_growth.py [--operations 1000] [--models NAME ...]
"""

from __future__ import annotations

import argparse
import json
import time
import tracemalloc
from collections import defaultdict, deque
from collections.abc import Iterator
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any

from figures import Figure

from playground.checks.models.catalogue import MODELS
from playground.cli.handlers.check import VERDICTS, Options, check_file

MOST = 15
CLIENTS, CRASHES = 5, 0.005
LOSSES = {"valid": 0.0, "some lost": 0.05, "all lost": 1.0}
REFUSED = object()


class Store:
    """Carries out one request at a time, and forgets a share of the writes that it acknowledges."""

    def __init__(self, model: str, loss: float, operations: int) -> None:
        self.model, self.loss, self.operations, self.random = model, loss, operations, Random(1)
        self.values: dict[Any, Any] = {"a": 50, "b": 50} if model == "bank" else {}
        self.lists: dict[Any, list[Any]] = defaultdict(list)
        self.queue: deque[int] = deque()
        self.positions: dict[int, int] = {}
        self.count = 0

    def request(self, number: int, process: int) -> tuple[str, Any]:
        """Whatever a read returns whole is read rarely or moves on to a new key, so that the file grows linearly."""
        writes, is_last = self.random.random() < 0.5, number == self.operations - 1
        key = self.random.randrange(3) + (0 if self.loss == 1 else number // 50 * 3)
        match self.model:
            case "list-append":
                return "txn", [["append", key, number] if writes else ["r", key, None]]
            case "rw-register" | "multi-register":
                return "txn", [["w", key % 3, number] if writes else ["r", key % 3, None]]
            case "long-fork":
                first = number // 10 * 10
                return "txn", [["w", number, 1]] if number < first + 2 else [["r", first, None], ["r", first + 1, None]]
            case "set" | "set-full" | "broadcast":
                return ("read", None) if (number + 1) % (self.operations // 10) == 0 else ("add", number)
            case "counter" | "pn-counter":
                return ("add", 1 + number % 5) if writes and not is_last else ("read", None)
            case "queue" | "total-queue" | "fifo-queue":
                if is_last and self.model != "fifo-queue":
                    return "drain", None
                return ("enqueue", number) if writes and len(self.queue) < 10 else ("dequeue", None)
            case "mutex" | "fencing-lock" | "fencing-lease":
                return "release" if self.values.get(process) else "acquire", None
            case "kafka":
                return ("send", [["send", "x", number]]) if writes and not is_last else ("poll", [["poll"]])
            case "bank":
                return ("transfer", {"from": "a", "to": "b", "amount": 0}) if writes else ("read", None)
            case "unique-ids" | "echo":
                return ("echo", number) if self.model == "echo" else ("generate", None)
        return self._write(number) if writes else ("get", None)

    def _write(self, number: int) -> tuple[str, Any]:
        if self.model == "append" and number % 10:
            return "append", f"{number} "
        if self.model in ("kv", "cas-register"):
            return self.random.choice((("put", number % 5), ("cas", [number % 5, number % 3])))
        return ("delete", None) if self.model == "siblings" and number % 3 == 0 else ("put", str(number))

    def answer(self, f: str, value: Any, process: int) -> Any:
        keeps = self.random.random() >= self.loss
        match f:
            case "txn" | "send" | "poll":
                return [self._step(step, keeps, process) for step in value]
            case "acquire" | "release" | "generate" | "echo":
                return self._of_tokens(f, value, keeps, process)
            case "add" | "enqueue" | "dequeue" | "drain" | "read" | "transfer":
                return self._of_collections(f, value, keeps)
        old = self.values.get("x")
        if f == "cas" and old != value[0]:
            return REFUSED
        if f != "get" and keeps:
            self.values["x"] = value[1] if f == "cas" else (old or "") + value if f == "append" else value
        return old if f == "get" else value

    def _step(self, step: list[Any], keeps: bool, process: int) -> list[Any]:
        match step:
            case ["r", key, _] if self.model == "long-fork":
                return ["r", key, 1 if keeps or self.random.random() < 0.5 else None]
            case ["r", key, _]:
                return ["r", key, self.lists[key][:] if self.model == "list-append" else self.values.get(key)]
            case ["poll"]:
                log = self.lists["x"]
                start, self.positions[process % CLIENTS] = self.positions.get(process % CLIENTS, 0), len(log)
                return ["poll", {"x": log[start:]}]
            case ["send", key, value]:
                self.count += 1
                self.lists[key] += [[self.count, value]] * keeps
                return ["send", key, [self.count, value]]
            case [_, key, value] if keeps:
                self.values[key] = value
                self.lists[key].append(value)
        return step

    def _of_tokens(self, f: str, value: Any, keeps: bool, process: int) -> Any:
        if f == "acquire" and self.values.get("held"):
            return REFUSED
        if f in ("acquire", "release"):
            self.values |= {process: f == "acquire", "held": f == "acquire" and keeps}
        self.count += keeps
        return self.count if f in ("acquire", "generate") else value if keeps else None

    def _of_collections(self, f: str, value: Any, keeps: bool) -> Any:
        if f == "dequeue":
            return self.queue.popleft() if self.queue else None
        if f == "transfer":
            self.values["a"] -= not keeps
        elif f in ("add", "enqueue"):
            self.queue += [value] * keeps
            self.count += value * keeps
        else:
            return self.count if "counter" in self.model else dict(self.values) or list(self.queue)
        return value


def events(model: str, loss: float, operations: int) -> Iterator[dict[str, Any]]:
    """Clients overlap, and one that crashes goes on under a new name, as in Jepsen. The last operation runs alone."""
    store, processes = Store(model, loss, operations), list(range(CLIENTS))
    ends: dict[int, dict[str, Any]] = {}
    may_crash = not any(word in model for word in ("mutex", "fencing", "queue", "kafka"))
    for number in range(operations):
        client = store.random.randrange(CLIENTS)
        for each in list(ends) if number == operations - 1 else {client} & ends.keys():
            yield ends.pop(each)
        process = processes[client]
        f, value = store.request(number, process)
        yield {"process": process, "type": "invoke", "f": f, "value": value}
        answer = store.answer(f, value, process)
        crashes = may_crash and store.random.random() < CRASHES
        type = "info" if crashes else "fail" if answer is REFUSED else "ok"
        ends[client] = {"process": process, "type": type, "f": f, "value": answer if type == "ok" else value}
        processes[client] += CLIENTS * crashes
        if store.random.random() < 0.5:
            yield ends.pop(client)
    yield from ends.values()


def measure(model: str, loss: float, operations: int, repeats: int) -> tuple[float, int, int]:
    """CPU seconds, peak bytes and exit code. Tracing the memory slows the program, so that is a run of its own."""
    with TemporaryDirectory() as folder:
        path = Path(folder, "h.jsonl")
        path.write_text("\n".join(map(json.dumps, events(model, loss, operations))), encoding="utf-8")
        seconds = []
        for _ in range(repeats):
            start = time.process_time()
            code = VERDICTS[check_file(str(path), Options(model)).holds][0]
            seconds.append(time.process_time() - start)
        tracemalloc.start()
        check_file(str(path), Options(model))
        peak = tracemalloc.get_traced_memory()[1]
        tracemalloc.stop()
    return min(seconds), peak, code


def main() -> int:
    arguments = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument("--operations", type=int, default=1_000)
    arguments.add_argument("--models", nargs="+", default=list(MODELS), choices=list(MODELS))
    chosen = arguments.parse_args()
    times, memories = [], []
    for model in chosen.models:
        for name, loss in LOSSES.items():
            small, large = (measure(model, loss, factor * chosen.operations, 2) for factor in (1, 10))
            times.append(large[0] / small[0])
            memories.append(large[1] / small[1])
            growth = (
                f"{large[0]:6.2f} s ({times[-1]:4.1f} times) {large[1] / 2**20:5.0f} MiB ({memories[-1]:4.1f} times)"
            )
            print(f"{model:15}{name:10}{growth}  exit code {large[2]}", flush=True)
    kept = [
        Figure(f"{what} for ten times the operations, worst model", max(ratios), "times", at_most=MOST).record()
        for what, ratios in (("time", times), ("memory", memories))
    ]
    return int(not all(kept))


if __name__ == "__main__":
    raise SystemExit(main())
