"""Constants that a release had and the playground no longer uses, with their released values. `moved` points here."""

from typing import Literal

BEGINNINGS = {
    "--json": (b'{"scenario":', b'{"nodes":', b'{"museum":', b'{"sweep":'),
    "--save": (b'{\n "type": "Recording",', b'title = "A shortest way'),
    "--to": (b'title = "A small run',),
    "--output": (b'<svg xmlns="http://www.w3.org/2000/svg" aria-label="Space', b"(?<host>", b'{"traceEvents":'),
    "--shrink": (b'title = "A small run',),
    "--junit": (b'<?xml version="1.0" encoding="utf-8"?>\n<testsuites name="playground"',),
    "--heat-map": (b'<svg xmlns="http://www.w3.org/2000/svg" aria-label="Kill',),
    "--history": (b'{"process":',),
    "--gradescope": (b'{"score":',),
    "--events-to": (b'{"at":',),
    "--svg": (b'<svg class="history"',),
    "--html": (b'<!doctype html>\n<html lang="en" data-made-by="playground"',),
}
BESIDE_A_WALK = ("forth", "kill", "partition", "heal", "help")
CLUSTER_ID = "cluster-playground"
CHECK = 1_000_000
CLOSE = 10_000
CONNECTION_COMMANDS = (b"PING", b"ECHO", b"SELECT", b"CLIENT", b"CONFIG")
FAIR_TRIAL = 5
LISTEN_AT = 1_000_000
NODE_SETTINGS = ("node", "mode", "transcript")
ONE_ROW = 72
SMALL_STORY = 2
UNJUDGED = ("debug-topic-partitions", "commit", "commit_offsets", "list_committed_offsets")
WORK_PER_KEYFRAME = 7

Consistency = Literal["strict-serializable", "serializable", "snapshot-isolation", "read-committed", "read-uncommitted"]
Value = bytes | None

# Of release 0.7.0.
ADVICE = {
    "stall": (
        "The power fails here before all saves are on the disk. Save before you send, and put what belongs together "
        "into one save."
    ),
    "restart": "A server restarts here. Compare what it knew before with what it has saved and loads again.",
    "copy": "A message arrives twice here. The second time must change nothing: count senders, and not messages.",
    "late": "A message arrives late here. Before acting on one, check that it belongs to what the server is doing now.",
}
AFTERMATH = 5_000_000
ALL_LANES = 34
ANY_LANE = 21
AT_LEAST = 400_000
CONSUMED = "consumed"
DETAIL_LINES = 10
FIXED_LINES = 6
LANES = "lanes"
LATEST = 200
LONGEST_STRIP = 48
MOST_LABELS = 4
MOST_WITH_EXTENT = 3
ONSET = 1_000_000
SLICE = 100_000
TOUR_COMMANDS = {
    "kill ": "kill", "restart ": "restart", "partition ": "partition", "isolate ": "partition", "cut ": "partition",
    "heal": "heal", "calm": "heal", "add node": "grow",
}  # fmt: skip
TRACE_LINES = 26
