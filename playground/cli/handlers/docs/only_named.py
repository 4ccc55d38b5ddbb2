"""The options and settings that the reference only names, because another page explains them or no user sets them.

Their own text stays where it is: an option's in `--help`, and a setting's in its docstring.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import NamedTuple


class Group(NamedTuple):
    """Names, with spaces between them, and the words that introduce them."""

    introduction: str
    names: str

    def sentence(self, written: Mapping[str, str]) -> str:
        """`written` has each name as the page shows it. Raises KeyError for a name that no longer exists."""
        return f"{self.introduction}: {', '.join(written[name] for name in self.names.split())}.\n"


def names_in(groups: Collection[Group]) -> set[str]:
    return {name for group in groups for name in group.names.split()}


OPTIONS: Mapping[str, Collection[Group]] = {
    "playground web": [
        Group("For [a site](../guide/sharing-on-the-web.md#the-playground-as-a-link)", "--static --course")
    ],
    "playground explore": [
        Group("To change [a model](../guide/model-checking.md#what-a-model-leaves-out)", "--crashes --timeouts --tick")
    ],
    "playground learn": [Group("For [teachers](../teaching.md)", "--record --name --course --new --check")],
    "playground trace": [
        Group(
            "Explained with [the diagrams](../guide/finding-the-cause.md#who-said-what-to-whom)",
            "--since --format --unfold --output",
        )
    ],
    "playground grade": [
        Group("For [a whole class](../guide/labs.md#a-whole-class)", "--csv --layout --gradebook --column"),
    ],
    "playground test": [
        Group(
            "To state [properties](programs.md#properties)",
            "--acknowledged --processed --exactly-once --in-order --acquired --released --leader --applied --never "
            "--eventually --sometimes --progress --patience --restart",
        ),
        Group("For [your own servers](programs.md#servers-and-clients)", "--client --write"),
        Group("To check their [variables](variables.md)", "--variables --rules"),
        Group("To override [the dry run](playground-test.md#what-a-node-gets)", "--as --workload"),
        Group("The same [for programs](programs.md#what-the-dry-run-decides)", "--lossy --input"),
        Group("To choose their [faults](programs.md#faults)", "--profile"),
        Group("To [debug a failure](playground-test.md#looking-at-a-failure)", "--pdb"),
    ],
    "playground serve": [
        Group(
            "Explained in [Real clients](../guide/real-clients.md)", "--headless --chaos --seed --control-port --host"
        ),
    ],
    "playground maelstrom test": [
        Group(
            "[As in Maelstrom](nodes.md#maelstroms-command-line)",
            "--nodes --node --nodes-file --latency --nemesis --availability --log-stderr --log-net-send --log-net-recv",
        ),
    ],
    "playground check": [
        Group(
            "Explained in [Checking histories](../guide/checking-histories.md)",
            "--model --initial --consistency --assume --ignore-nil-reads --total-amount --allow-negative-balances "
            "--time",
        ),
    ],
}
"""By command."""

_IMITATING = "[Details of the real system](#settings-that-are-set-for-you)"
_CORRECTED = "[Corrections](#settings-that-are-set-for-you)"
_REAL = "As in the real system, with [its names and their values](clusters.md#the-settings-side-by-side)"
_OVERFLOW = "Only to test the overflow of a counter"
_FOR_CODE = "[Set for your code](#settings-that-are-set-for-you)"

SETTINGS: Mapping[str, Collection[Group]] = {
    "raft": [Group(_IMITATING, "election_ticks initial_tick_advance kill_resets_connections")],
    "ring": [
        Group(_IMITATING, "suspects_are_alive hint_files rack_repeats kill_resets_connections"),
        Group("Explained with [the ring](../systems/ring.md#repair), and off by default", "manual_repair blind_writes"),
    ],
    "paxos": [
        Group(
            "Like [Raft's](#raft), with slots for entries",
            "election_timeout_shortest leader_stickiness lease_drift_bound max_batch max_batch_bytes "
            "max_in_flight_bytes snapshot_after snapshot_chunk keep_slots max_kept_slots",
        ),
    ],
    "synod": [Group("As in [Paxos](#paxos)", "phase_1_quorum phase_2_quorum allow_broken_quorums")],
    "broker": [
        Group(
            _REAL,
            "replica_high_watermark_checkpoint_interval replica_fetch_wait_max replica_fetch_backoff "
            "replica_request_timeout controller_socket_timeout controller_quorum_request_timeout "
            "group_min_session_timeout group_max_session_timeout transaction_max_timeout transaction_check_interval "
            "producer_id_expiration delete_retention_time log_retention_check_interval",
        ),
        Group(
            _IMITATING,
            "retention_rolls_segment full_commit_validation exact_cleaning static_rejoin_ignores_topics "
            "kill_resets_connections exact_lifecycle",
        ),
        Group(_CORRECTED, "flush_on_roll stripe_replicas"),
        Group(_OVERFLOW, "initial_producer_epoch"),
    ],
    "broker.client": [
        Group(_REAL, "default_api_timeout metadata_max_age max_request_size"),
        Group(_IMITATING, "keep_connections exact_auto_commit"),
    ],
    "keeper": [
        Group(_REAL, "notification_timeout_shortest notification_timeout_longest snap_count container_interval"),
        Group(_IMITATING, "kill_resets_connections"),
        Group(_CORRECTED, "acl_checked_first"),
        Group(_OVERFLOW, "initial_zxid"),
    ],
    "redis_server": [Group(_CORRECTED, "outbid_refused exact_commands")],
    "maelstrom": [
        Group(_FOR_CODE, "node mode transcript attributes lab declared lasting waits_for_lock latency_to_itself"),
        Group(_CORRECTED, "ordered_setup"),
    ],
    "program": [
        Group(
            "The [properties](programs.md#properties) of these names, each with one pattern",
            "acknowledged processed acquired released leader applied",
        ),
        Group("Those with a list of patterns", "never eventually sometimes progress"),
        Group("Those that are true or false", "exactly_once in_order"),
        Group("Explained in [Programs](programs.md), and off by default", "real_connections one_host"),
        Group(
            _FOR_CODE,
            "in_turn typed writers typing_start run_time lasting long_every talking consensus commit_index guessed "
            "harmless",
        ),
    ],
}
"""By their table below `cluster`."""
