"""The keeper's planted bugs. Only the museum imports them."""

from algorithms.keeper import rules
from playground.system_api import Collection, Mutation

SYNCHRONISATION = "algorithms.keeper.zab.synchronisation"
DISCOVERY = "algorithms.keeper.zab.discovery"

COLLECTION = Collection(
    "keeper-random-chaos",
    (
        Mutation(
            name="epoch-saved-before-the-history",
            forgets="A follower writes the new epoch to disk before the transactions that belong to it.",
            breaks="After a crash in between, it wins an election with a history that lacks committed ones.",
            source="ZOOKEEPER-4643, apache/zookeeper #2028",
            rule=rules.INITIAL_HISTORY,
            target=f"{SYNCHRONISATION}:diff",
            old="        state.append(transactions)\n",
            new="""\
        state.current_epoch = state.accepted_epoch
        state.save_epochs()
        state.append(transactions)
""",
            checks=("committed-is-kept", "committed-on-a-quorum", "acknowledged-writes", "lemmas"),
        ),
        Mutation(
            name="new-leader-acknowledged-early",
            forgets="A follower acknowledges the leader's history before that is on its disk.",
            breaks="The epoch begins, and a power loss takes committed transactions away.",
            source="ZOOKEEPER-4646, apache/zookeeper #1993",
            rule=rules.ESTABLISHED,
            target=f"{SYNCHRONISATION}:new_leader",
            old="AckNewLeader(epoch)",
            new="AckNewLeader(epoch), at_once=True",
            checks=("committed-on-a-quorum", "committed-is-kept", "lemmas"),
        ),
        Mutation(
            name="uncommitted-end-kept",
            forgets="A leader lets a follower keep transactions that are not in its own history.",
            breaks="The follower's tree has a change that no other has.",
            source="ZOOKEEPER-1154",
            rule=rules.TRUNC,
            target=f"{SYNCHRONISATION}:_plan",
            old="        way.append(Trunc(common))\n",
            new="",
            checks=("total-order", "equal-trees", "committed-is-kept"),
            scenario="keeper-minority-proposal-truncated",
        ),
        Mutation(
            name="accepted-epoch-ignored",
            forgets="A follower forgets that it has promised a newer epoch, and follows an older leader.",
            breaks="Two leaders each have a quorum, and the older one's commits are lost.",
            source="Zab, phase 1",
            rule=rules.OLD_EPOCH,
            target=f"{DISCOVERY}:leader_info",
            old="if epoch < state.accepted_epoch and state.votes:",
            new="if epoch < state.current_epoch and state.votes:",
            checks=("committed-is-kept", "one-primary-an-epoch", "zxids-grow"),
            equivalent="A voter reports its accepted epoch when it connects, and only the one LEADERINFO of that "
            "connection changes it. The leader's epoch is above all earlier reports, and a later report above it makes "
            "the leader resign. So neither the old nor the new condition ever holds.",
        ),
        Mutation(
            name="newer-history-ignored",
            forgets="An elected server leads although a follower's history is newer than its own.",
            breaks="It has the follower drop transactions that were committed.",
            source="Zab, phase 1",
            rule=rules.NEWER_HISTORY,
            target=f"{DISCOVERY}:ack_epoch",
            old="if name in state.voters and message.counts and (message.current_epoch, message.zxid) > ours:",
            new="if message.current_epoch > ours[0]:",
            checks=("committed-is-kept", "committed-on-a-quorum", "acknowledged-writes", "lemmas"),
        ),
        Mutation(
            name="closing-session-still-writes",
            forgets="The leader carries out requests of a session whose end is already proposed.",
            breaks="An ephemeral znode is created that no session will ever remove.",
            source="ZOOKEEPER-1208",
            rule=rules.SESSION_EXPIRED,
            target="algorithms.keeper.request_processor:RequestProcessor.prepare",
            old="requester.session_id in self.closing or ",
            new="",
            checks=("ephemerals-have-sessions",),
        ),
        Mutation(
            name="clients-zxid-not-compared",
            forgets="A server accepts a client that has seen a newer state than its own.",
            breaks="The client goes back in time when it changes servers.",
            source="ClickHouse/ClickHouse #90016",
            rule=rules.LAST_ZXID_SEEN,
            target="algorithms.keeper.connections:_connect",
            old="elif request.last_zxid_seen > state.tree.last_zxid:",
            new="elif False:",
            checks=("monotone-reads", "reads-of-the-tree", "lemmas"),
        ),
        Mutation(
            name="watches-not-set-again",
            forgets="A client that changes servers does not set its watches again.",
            breaks="It misses the change that it waits for, and waits for ever.",
            source="python-zk/kazoo #151",
            rule=rules.WATCH_EVENT,
            target="algorithms.keeper.client.session:_accepted",
            old="    if watches:\n        client.send(SetWatches(client.notified_up_to, watches))\n",
            new="",
            checks=("watch-before-read", "locks-move-on"),
        ),
        Mutation(
            name="lock-outlives-its-session",
            forgets="A client whose session has expired is not told that it has lost its locks.",
            breaks="Two clients believe that they hold one lock.",
            source="docker/libkv #156",
            rule=rules.LOST_WITH_SESSION,
            target="algorithms.keeper.client.state:Recipe.session_lost",
            old="            self.forget()\n",
            new="",
            checks=("mutual-exclusion", "locks-move-on"),
        ),
        Mutation(
            name="acl-not-asked-for-watches",
            forgets="A server notifies a watcher of changes that it may not read.",
            breaks="The client learns names that an ACL hides from it.",
            source="CVE-2024-23944",
            rule=rules.WATCH_EVENT,
            target="algorithms.keeper.delivery:_fire",
            old=' and allows(change.acl, "r", connection.known_as)',
            new="",
            checks=("acls-are-asked",),
            scenario="keeper-watch-asks-the-acl",
        ),
    ),
)
