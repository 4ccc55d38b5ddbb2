"""Each check of outcomes and each invariant of sessions, elections and timers names a bug that a few steps expose."""

from __future__ import annotations

from pathlib import Path

import pytest

from playground.experiments.sweeps.unmeasured import without_unused_meters
from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import load
from playground.system_api.planted_bugs.mutation import Mutation, planted

pytestmark = pytest.mark.slow

CLUSTER = """
[cluster]
services = ["keeper"]
nodes = 3
clients = 2

[cluster.keeper]
container_interval = "100ms"

[cluster.keeper.client]
request_timeout = "300ms"
server = "n1"
"""
"""n3 wins the first election, and both clients begin at the follower n1."""

WRITES = "create /a x; create /a/b; set /a y --version 7; set /a z; delete /a/b"
LOST_REPLY = "create /a; cut n1 -> c1 then multi set /a x then reconnect n2 after 50ms"
LOST_ITEM = "enqueue /q x then reconnect; enqueue /q y then reconnect; enqueue /q z; dequeue /q"
SLOW_DISKS = (
    "reconnect n3 on c2; create /a; disk n1 n2 n3 slow 320ms; set /a x then sync / on c2 after 50ms; wait 800ms"
)
OLD_TOKEN = "lock /a; lock /b; guarded /b r x; guarded /a r y; look r"
NEW_LIFE = "lock /a; guarded /a r x; join /g; restart c1; join /g; lock /b; guarded /b r y"
LATE_WRITE = "create /a; hold n1 -> n3 then set /a x then reconnect n2 after 10ms; release n1 -> n3"
OLD_EPOCH = "kill n3; kill c1 c2; restart n2; wait 400ms; kill n1; restart n2 n3; wait 100ms"
TWO_WATCHES = "create /a; ls / --watch; get /a --watch; set /a x on c2 then reconnect after 30ms"
LOGIN = 'auth digest ann:secret; create /a --acl "auth::cdrwa"; reconnect; get /a'
LOST_EVENT = (
    "auth digest ann:secret; create /a; get /a --watch; cut n1 -> c1 then set /a x on c2; "
    "lose n2 -> c1 100% of WatchEvent then reconnect n2; reconnect n3; get /a"
)
WAITER = "lock /l; lock /l --timeout 50ms on c2; lock /l on c2; wait 200ms"
REJOIN = "kill n2; disk n2 slow 50ms; every 10ms for 500ms create /b; restart n2; wait 400ms"
ECHOES = "duplicate c1 -> n1 100%; reorder c1 -> n1 50% within 300ms; every 20ms for 300ms reconnect n1; wait 600ms"
IDLE = "wait 600ms"
MANY_WATCHES = (
    "auth digest ann:secret; create /a; "
    + " then ".join(f"exists /{'x' * 200}{number} --watch" for number in range(12))
    + "; get /a --watch; cut n1 -> c1 then set /a x on c2; reconnect n2; exists /b"
)
"""The list of watches exceeds the channel's window, so the reply to the login arrives before all of it has left."""
DELETED_ITEM = "enqueue /q a; multi delete /q/qn-0000000000; dequeue /q; close session"

# fmt: off
BUGS = [
    (WRITES, "request_processor:RequestProcessor._set_data", "operation.version,", "-1,",
     "writes-as-asked", "though the response must be BADVERSION"),
    (WRITES, "tree.data_tree:DataTree._delete", "parent.pzxid = zxid", "pass", "writes-as-asked", "pzxid of /a"),
    (WRITES, "tree.data_tree:DataTree._delete", "Change(EventType.NODE_DELETED", "Change(EventType.NODE_DATA_CHANGED",
     "writes-as-asked", "/a"),
    ("create /c --container; wait 200ms", "tree.data_tree:DataTree._is_unused", "znode.created > 0", "True",
     "writes-as-asked", "still in use"),
    ("close session then create /a", "request_processor:RequestProcessor.prepare",
     "requester.session_id in self.closing or ", "", "writes-as-asked", "the session has ended"),
    (LOST_REPLY, "client.session:_connection_lost", "isinstance(pending.operation, CHANGES)", "False",
     "applied-once", "and again at"),
    (LOST_REPLY, "client.session:_connection_lost", "isinstance(pending.operation, CHANGES)", "False",
     "lemmas", "the first copy may have taken effect"),
    ("enqueue /q w; " + LOST_ITEM, "recipes.queue:EnqueueRecipe.unsure", "self.end(Unknown(why))", "self._create()",
     "applied-once", "and again at"),
    ("enqueue /q w; " + LOST_ITEM, "recipes.queue:DequeueRecipe._first", "min(", "max(", "queues", "was before it"),
    ("get /a then get /b then reconnect", "client.session:_connection_lost", "reversed(again)", "again",
     "session-fifo", "after a later command"),
    (SLOW_DISKS, "client.commands:_give_up", "if sent else", "if False else", "failures-are-true", "took effect at"),
    ("cut c1 -> n1 then create /a; wait 300ms", "client.commands:_give_up", "if sent else", "if False else",
     "lemmas", "no server has refused it"),
    (SLOW_DISKS, "leader:_sync", "state.last_logged", "state.last_committed", "syncs-catch-up", "a sync of c2"),
    ("sync /; wait 100ms", "leader:_sync", "zxid <= state.tree.last_zxid", "False", "lemmas", "is in flight"),
    (OLD_TOKEN, "resource:Resources.write", "max(request.token, found.token)", "request.token",
     "lemmas", "forgets that the resource r has seen"),
    (OLD_TOKEN, "resource:Resources.write", ", held), Send", ", held, sync=False), Send", "lemmas", "not synced"),
    (OLD_TOKEN, "resource:Resources.write", "request.name, answer.value,", "request.name, request.value,",
     "guarded-writes", "instead of"),
    (OLD_TOKEN, "resource:Resources.write", "in found.answered:", "in found.answered[-1:]:", "lemmas", "a late copy"),
    (NEW_LIFE, "client.commands:_resource_header", ".{client.life}", "", "guarded-writes", "never stored"),
    (NEW_LIFE, "recipes.group:GroupRecipe._occupied", "is_own(self.client, found.stat)", "True",
     "groups", "does not own that znode"),
    ("join /g; create /g/x; membership /g", "recipes.group:MembersRecipe.replied",
     " and reply.result.stat.ephemeral_owner", "", "groups", "wrongly told that x is a member"),
    ("lock /l", "recipes.lock:LockRecipe._created", "czxid.number", "czxid.number + 1", "fencing-order", "in line at"),
    (WAITER + "; close session on c2", "recipes.lock:LockRecipe.forget", "if self.znode:", "if False:",
     "locks-move-on", "blocks all others"),
    (WAITER, "recipes.lock:LockRecipe._decide", "watch=not self.herd", "watch=False", "lemmas", "could wake it"),
    (LATE_WRITE, "leader:_request", "if _has_moved(state, leadership, source, session_id):", "if False:",
     "lemmas", "came through n1, though its session is at n2"),
    (LATE_WRITE, "leader:_revalidate", "state.now, source)", "state.now)", "lemmas", "has moved to n2"),
    (IDLE, "leader:from_server", "leadership.tracker.touch(touched, state.now)", "pass", "lemmas", "start the timeout"),
    (IDLE, "connections:_touch", "state.touched[connection.session_id] = None", "pass", "lemmas", "tell the leader"),
    (IDLE, "leader:session_opened", "_schedule_expiry(state, leadership)", "pass", "lemmas", '"keeper expire"'),
    (IDLE, "client.session:ping", "    _schedule_ping(client)", "    pass", "lemmas", "next ping"),
    ("kill n2 n3; wait 700ms", "machine:Server.lost", 'state.dismiss(connection, "quorum")', "pass",
     "lemmas", "connected without a leader"),
    (OLD_EPOCH, "zab.election:_rank", "(vote.current_epoch,", "(0,", "lemmas", "has a newer history"),
    (IDLE, "zab.discovery:count_promises", "state.is_quorum((*promised, state.name))", "True",
     "lemmas", "though only n3 promised it"),
    (REJOIN,
     "zab.synchronisation:ack_new_leader", "= learner.sent", "= state.last_logged", "lemmas", "has not acknowledged"),
    ("restart n2; wait 200ms", "zab.discovery:leader_info", "counts and state.votes", "state.votes",
     "lemmas", "which it had accepted before"),
    ('create /a; acl /a --acl "world:anyone:r"', "request_processor:RequestProcessor._set_acl", ", acl=acl))", "))",
     "lemmas", "expected tree"),
    (ECHOES,
     "../channels.channels:Channels._unknown", " or segment.connection <= newest", "", "lemmas", "an old connection"),
    (TWO_WATCHES, "client.session:_accepted", "client.notified_up_to", "client.last_zxid", "lemmas", "watch events"),
    (LOGIN, "client.session:_accepted", "in client.auths:", "in ():", "acls-are-asked", "was denied /a"),
    (LOST_EVENT, "client.state:Client.see", "self.requests.sent[0].for_connection", "False",
     "watch-before-read", 'before the watch event "data changed" for /a'),
    (MANY_WATCHES, "requests:_missed", "znode.mzxid > seen", "False",
     "watch-before-read", 'before the watch event "data changed" for /a'),
]
# fmt: on


def failures(steps: str, folder: Path) -> dict[str, str]:
    """The failed checks with their findings. The steps are a tenth of a second apart, and may be refused."""
    script = steps.replace("; ", "\nwait 100ms\n")
    path = folder / "steps.toml"
    path.write_text(f"title = 'Steps'\nsteps = '''\nwait 300ms\n{script}\nwait 200ms\n'''\n{CLUSTER}", encoding="utf-8")
    checks = (
        each
        for each in run(without_unused_meters(load(str(path))), 1).checks
        if each.verdict == "fail" and each.name != "steps"
    )
    return {each.name: " ".join(map(str, each.findings)) for each in checks}


@pytest.mark.parametrize("steps", [*dict.fromkeys(each[0] for each in BUGS), DELETED_ITEM])
def test_the_steps_pass_without_a_bug(steps: str, tmp_path: Path) -> None:
    assert failures(steps, tmp_path) == {}


@pytest.mark.parametrize(("steps", "target", "old", "new", "check", "words"), BUGS)
def test_a_check_names_the_planted_bug(
    steps: str, target: str, old: str, new: str, check: str, words: str, tmp_path: Path
) -> None:
    where = f"algorithms.keeper.{target}".replace("keeper.../", "")
    with planted(
        Mutation(name="bug", forgets="", breaks="", source="", rule=None, target=where, old=old, new=new, checks=())
    ):
        assert words in failures(steps, tmp_path).get(check, "")


LATE_LOGIN = '''title = "SetWatches overtakes a login that max_in_flight holds back"
steps = """
wait 500ms
auth digest ann:secret on c1
create /a --acl "auth::cdrwa,world:anyone:w" on c1
reconnect n3 on c2
get /a --watch on c1
wait 200ms
cut n1 -> c1
set /a x on c2
wait 100ms
disk n1 n2 slow 200ms
create /z on c2 then reconnect n3 on c1 after 10ms
wait 500ms
exists /b on c1
wait 100ms
"""
[cluster]
services = ["keeper"]
nodes = 3
clients = 2
keeper.max_in_flight = 1
keeper.client.server = "n1"
'''


LATE_LEAVE = '''title = "A read-only server refuses a leave whose session has ended"
steps = """
wait 500ms
join /team on c1
wait 100ms
isolate n1
cut c1 -- all
wait 2s
leave /team on c1
join /team on c1
heal c1 -- n3
wait 300ms
cut c1 -- n3
heal c1 -- n1
wait 1s
heal
wait 1s
"""
[cluster]
services = ["keeper"]
nodes = 3
quiet = true
keeper.read_only_mode = true
keeper.client.can_be_read_only = true
keeper.client.server = "n3"
keeper.client.request_timeout = "10s"
'''


LOGIN_BEHIND_A_CHANGE = '''title = "A watch fires while max_in_flight holds back the login of its client"
steps = """
wait until leader(keeper) within 2s
auth digest ann:secret on c1
create /a --acl "auth::cdrwa,world:anyone:w" on c1
reconnect n3 on c2
get /a --watch on c1
wait 200ms
disk n1 n2 slow 200ms
set /a x on c2 then reconnect n3 on c1 after 10ms
wait 500ms
exists /b on c1
wait 100ms
"""
[cluster]
services = ["keeper"]
nodes = 3
clients = 2
keeper.client.server = "n1"
keeper.max_in_flight = 1
'''


EARLY_PING = '''title = "A ping overtakes a lost SetWatches"
steps = """
wait until leader(keeper) within 2s
create /a on c1
get /a --watch on c1
reconnect n3 on c2
wait 200ms
cut n1 -> c1
set /a x on c2
cut c1 -> n2 of SetWatches
wait 50ms
reconnect n2 on c1
every 1ms for 100ms exists /some/long/path/to/fill/the/window on c1
wait 600ms
reconnect n3 on c1
wait 300ms
"""
[cluster]
services = ["keeper"]
nodes = 3
clients = 2
keeper.client.server = "n1"
'''


DEPOSED = '''title = "A client looks for its abandoned znode at a deposed leader"
steps = """
wait until leader(keeper) within 2s
create /l on c1
wait 100ms
cut n3 -- n1 n2
cut c1 c2 -- n3
pause n3
wait 1s
reconnect n1 on c1
wait 100ms
cut n1 -> c1
{command} /l on c1
wait 50ms
heal c1 -- n3
resume n3
reconnect n3 on c1
wait 200ms
heal
wait 1s
"""
[cluster]
services = ["keeper"]
nodes = 3
clients = 2
keeper.client.server = "n1"
keeper.client.session_timeout = "4s"
keeper.client.lock_wait = "20ms"
'''
UNCONFIRMED = "recipes.znodes:Confirmation.unsure", "self.search.search()", "pass"


@pytest.mark.parametrize(
    ("text", "target", "old", "new", "check"),
    [
        (LATE_LOGIN, "requests:set_watches", "held_back_logins(state, connection)", "()", "watch-before-read"),
        (LOGIN_BEHIND_A_CHANGE, "delivery:_fire", "held_back_logins(state, connection)", "()", "watch-before-read"),
        (EARLY_PING, "client.state:Client.see_pong", "if self.has_pinged_ahead", "if False", "watch-before-read"),
        (LATE_LEAVE, "client.state:Tenancy.stay", "self.left_session not in", "0 not in", "groups"),
        (DEPOSED.format(command="lock"), *UNCONFIRMED, "locks-move-on"),
        (DEPOSED.format(command="join"), *UNCONFIRMED, "groups"),
    ],
    ids=[
        "a held-back login counts for the watches that overtake it",
        "a held-back login counts when a watch fires",
        "a pong says nothing of the watches that its ping has overtaken",
        "a membership ends with its session",
        "a deposed leader does not hide a lock's znode from the clean-up",
        "a deposed leader does not hide a member's znode from the clean-up",
    ],
)
def test_a_correction_is_needed(text: str, target: str, old: str, new: str, check: str, tmp_path: Path) -> None:
    def failed() -> list[str]:
        return [
            each.name
            for each in run(without_unused_meters(load(str(path))), 1).checks
            if each.verdict != "pass" and each.name != "steps"
        ]

    path = tmp_path / "late.toml"
    path.write_text(text, encoding="utf-8")
    assert failed() == []
    with planted(Mutation("bug", "", "", "", None, f"algorithms.keeper.{target}", old, new, ())):
        assert failed() == [check]
