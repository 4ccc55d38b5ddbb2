"""The planted bugs of a primary and its backups. Only the museum imports them.

Correct, this system survives no cut link. So its random faults cut none, and each bug fails even without one.
"""

from algorithms.primary_backup import rules
from playground.system_api import Collection, Mutation

MACHINE = "algorithms.primary_backup.machine:PrimaryBackupMachine"

COLLECTION = Collection(
    "primary-backup-random-chaos",
    (
        Mutation(
            name="backups-not-awaited",
            forgets="A primary answers before its backups have the write.",
            breaks="The next primary lacks writes that clients were told are done.",
            source="aphyr.com/posts/283-jepsen-redis",
            rule=rules.GIVE_UP,
            target=f"{MACHINE}._acknowledge",
            old="            safe = min(heard, default=safe)\n",
            new="",
            checks=("lost-write", "linearizable"),
            scenario="primary-backup-synchronous-crash",
        ),
        Mutation(
            name="old-state-taken",
            forgets="A backup takes any state that it is sent, even an older one.",
            breaks="A late message takes back writes that were acknowledged.",
            source="hazelcast/hazelcast #7759",
            rule=rules.GIVE_WAY,
            target=f"{MACHINE}._state_update",
            old="        if update.order < self.state.order:\n            return\n",
            new="        if update.order < self.state.order:\n            self._save(update)\n",
            checks=("lost-write", "linearizable", "one-primary", "lemmas"),
        ),
        Mutation(
            name="same-patience-for-all",
            forgets="All backups wait equally long before one takes over.",
            breaks="They take over together, and there are several primaries.",
            source="aphyr.com/posts/287-asynchronous-replication-with-failover",
            rule=rules.TAKE_OVER,
            target=f"{MACHINE}.__init__",
            old="settings.takeover_timeout * (servers.index(name) + 1)",
            new="settings.takeover_timeout",
            checks=("one-primary", "lost-write"),
        ),
        Mutation(
            name="epoch-not-raised",
            forgets="A backup that takes over continues with its predecessor's epoch.",
            breaks="The old primary does not notice that it was replaced.",
            source="redis/redis #1799",
            rule=rules.TAKE_OVER,
            target=f"{MACHINE}._take_over",
            old="epoch = self.state.epoch + 1",
            new="epoch = self.state.epoch",
            checks=("one-primary", "lost-write", "linearizable", "lemmas"),
        ),
    ),
)
