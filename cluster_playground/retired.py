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
CLUSTER_ID = "cluster-playground"
CHECK = 1_000_000
CLOSE = 10_000
CONNECTION_COMMANDS = (b"PING", b"ECHO", b"SELECT", b"CLIENT", b"CONFIG")
FAIR_TRIAL = 5
LISTEN_AT = 1_000_000
NODE_SETTINGS = ("node", "mode", "transcript")
UNJUDGED = ("debug-topic-partitions", "commit", "commit_offsets", "list_committed_offsets")
WORK_PER_KEYFRAME = 7

Consistency = Literal["strict-serializable", "serializable", "snapshot-isolation", "read-committed", "read-uncommitted"]
Value = bytes | None
