"""The commands, selectors and questions of a keeper.

They are used for grammar, help and completion, and import no algorithm.
"""

from playground.model import NODE, NUMBER, TRUTH, Flags, Form, Forms, Gives, Question

RULES = r"""
?change_znode: "create" ZNODE [znode_data] keeper_flags -> create
             | "set" znode znode_data keeper_flags      -> set_data
             | "delete" znode keeper_flags              -> delete_znode
?part: change_znode | "check" znode keeper_flags        -> check_znode
?znode: ZNODE -> znode
keeper_flags: (KEEPER_SWITCH | KEEPER_FLAG keeper_value)*
?keeper_value: INTEGER -> integer | DURATION -> time | STRING -> quoted | NAME -> bare
!znode_data: NAME | STRING | INTEGER | FLOAT | "true" | "false" | "null"
KEEPER_SWITCH.5: /--(ephemeral|sequential|container|watch|recursive|shared|herd|no-guid)(?![\w-])/
KEEPER_FLAG.5: /--(version|ttl|acl|timeout|permits)(?![\w-])/
"""

FLAGS = Flags(
    behind={
        "create": ("--ephemeral", "--sequential", "--container", "--ttl 2s", '--acl "world:anyone:r"'),
        "set": ("--version 0",),
        "delete": ("--version 0",),
        "check": ("--version 0",),
        "get": ("--watch",),
        "exists": ("--watch",),
        "ls": ("--watch",),
        "watch": ("--recursive",),
        "acl ZNODE --acl": ("--version 0",),  # The version of the ACL that is replaced.
        "acl": ('--acl "world:anyone:r"',),
        "lock": ("--shared", "--herd", "--no-guid", "--timeout 2s", "--permits 2"),
    },
    amounts={
        "--version": ("0", "1"),
        "--ttl": ("1s", "2s"),
        "--timeout": ("500ms", "2s"),
        "--permits": ("2", "3"),
        "--acl": ('"world:anyone:r"', '"auth::cdrwa"'),
    },
    excludes={
        "--shared": ("--permits",),
        "--permits": ("--shared",),
        "--ephemeral": ("--container", "--ttl"),
        "--sequential": ("--container",),
        "--container": ("--ephemeral", "--sequential", "--ttl"),
        "--ttl": ("--ephemeral", "--container"),
    },
)

OF_ZNODES = (
    "create", "set", "get", "delete", "check", "exists", "stat", "ls", "acl", "sync", "watch", "unwatch", "lock",
    "unlock", "elect", "resign", "enter", "leave", "enqueue", "dequeue", "join", "membership", "guarded",
)  # fmt: skip
"""Words after which a path follows."""

FORMS = Forms(
    verbs="playground.systems.keeper.language.verbs",
    answers="playground.systems.keeper.language.questions",
    commands=(
        Form(
            "create",
            "[SERVICE:] create PATH [DATA] [--ephemeral|--container|--ttl TIME] [--sequential] [--acl ACL] [on CLIENT]",
            "create a znode; a PATH begins with / and is not quoted, unlike a key",
            "create /a 1 --ephemeral --sequential on c2",
            grammar="change_znode",
        ),
        Form("set", "[SERVICE:] set PATH DATA [--version N]", "replace the data of a znode", "set /a 2 --version 0"),
        Form(
            "get",
            "[SERVICE:] get PATH [--watch]",
            "read the data of a znode from the client's server",
            "get /a --watch",
            grammar='"get" znode keeper_flags -> get_data',
        ),
        Form(
            "delete", "[SERVICE:] delete PATH [--version N]", "delete a znode without children", "delete /a --version 2"
        ),
        Form(
            "exists",
            "[SERVICE:] exists PATH [--watch]",
            "check whether the znode exists; the watch also fires when it is created",
            "exists /a",
            grammar='"exists" znode keeper_flags -> exists',
        ),
        Form(
            "stat",
            "[SERVICE:] stat PATH",
            "read the versions, zxids and owner of a znode",
            "stat /a",
            grammar='"stat" znode -> stat',
        ),
        Form(
            "ls",
            "[SERVICE:] ls PATH [--watch]",
            "list the children of a znode",
            "ls / --watch on c1",
            grammar='"ls" znode keeper_flags -> get_children',
        ),
        Form(
            "acl",
            "[SERVICE:] acl PATH [--acl ACL] [--version N]",
            'read the ACL of a znode, or replace it; an ACL is "SCHEME:ID:PERMS", separated by commas',
            'acl /a --acl "world:anyone:r"',
            grammar='"acl" znode keeper_flags -> set_acl',
        ),
        Form(
            "sync",
            "[SERVICE:] sync PATH",
            "make the client's server catch up with the leader before the next read",
            "sync /",
            grammar='"sync" znode -> sync',
        ),
        Form(
            "multi",
            "[SERVICE:] multi create ... ; set ... ; delete ... ; check PATH --version N",
            "execute these operations atomically",
            "multi create /a/b 1; set /a 2 --version 0; delete /c; check /d --version 3",
            grammar='"multi" part (";" part)* -> multi',
        ),
        Form(
            "watch",
            "[SERVICE:] watch PATH [--recursive]",
            "set a persistent watch; with --recursive, also watch all descendants",
            "watch /a --recursive",
            grammar='"watch" znode keeper_flags -> watch',
        ),
        Form(
            "unwatch",
            "[SERVICE:] unwatch PATH",
            "remove the client's watches on a znode",
            "unwatch /a",
            grammar='"unwatch" znode -> unwatch',
        ),
        Form(
            "auth",
            "[SERVICE:] auth digest USER:PASSWORD",
            "authenticate as a user for ACL checks",
            "auth digest bob:secret on c1",
            grammar='"auth" NAME (NAME ":" NAME | STRING) -> auth',
        ),
        Form(
            "reconnect",
            "[SERVICE:] reconnect [NODE]",
            "move the client's session to another server",
            "reconnect n2 on c1",
            grammar='"reconnect" [NAME] -> reconnect',
        ),
        Form(
            "close",
            "[SERVICE:] close session [on CLIENT]",
            "end the session; its ephemeral znodes are deleted",
            "close session on c1",
            grammar='"close" "session" -> close_session',
        ),
        Form(
            "lock",
            "[SERVICE:] lock PATH [--shared|--permits N] [--timeout TIME] [--herd] [--no-guid] [on CLIENT]",
            "wait for the lock, or for one of N permits of a semaphore; returns a fencing token",
            "lock /l on c1",
            grammar='"lock" znode keeper_flags -> lock',
        ),
        Form(
            "unlock",
            "[SERVICE:] unlock PATH",
            "release the lock",
            "unlock /l on c1",
            grammar='"unlock" znode -> unlock',
        ),
        Form(
            "elect",
            "[SERVICE:] elect PATH",
            "make this client a candidate in an election among clients",
            "elect /e on c1",
            grammar='"elect" znode -> stand',
        ),
        Form(
            "resign",
            "[SERVICE:] resign PATH",
            "leave the election, or give up the leadership",
            "resign /e on c1",
            grammar='"resign" znode -> resign',
        ),
        Form(
            "barrier",
            "[SERVICE:] barrier enter PATH N",
            "wait until N clients have entered",
            "barrier enter /b 3 on c1",
            grammar='"barrier" "enter" znode integer -> enter_barrier',
        ),
        Form(
            "barrier",
            "[SERVICE:] barrier leave PATH",
            "wait until all clients have left",
            "barrier leave /b on c1",
            grammar='"barrier" "leave" znode -> leave_barrier',
        ),
        Form(
            "enqueue",
            "[SERVICE:] enqueue PATH ITEM",
            "add an item to the queue",
            "enqueue /q x",
            grammar='"enqueue" znode znode_data -> enqueue',
        ),
        Form(
            "dequeue",
            "[SERVICE:] dequeue PATH",
            "take the first item, or wait for one",
            "dequeue /q on c2",
            grammar='"dequeue" znode -> dequeue',
        ),
        Form(
            "join",
            "[SERVICE:] join PATH",
            "join a group until the session ends",
            "join /g on c1",
            grammar='"join" znode -> join',
        ),
        Form("leave", "[SERVICE:] leave PATH", "leave the group", "leave /g on c1", grammar='"leave" znode -> leave'),
        Form(
            "membership",
            "[SERVICE:] membership PATH",
            "list the members of the group",
            "membership /g",
            grammar='"membership" znode -> membership',
        ),
        Form(
            "guarded",
            "[SERVICE:] guarded PATH RESOURCE VALUE",
            "write to a resource outside the keeper under a lock, with the lock's fencing token",
            "guarded /l ledger new on c1",
            grammar='"guarded" znode key znode_data -> guarded',
        ),
        Form("look", "[SERVICE:] look RESOURCE", "read a resource", "look ledger", grammar='"look" key -> look'),
    ),
    selectors=(
        Form("leading", "leading(SERVICE)", "the server that leads the keeper, or is about to", "leading(keeper)"),
        Form("following", "following(SERVICE)", "a random follower, as follower(SERVICE)", "following(keeper)"),
        Form("looking", "looking(SERVICE)", "a random server that is looking for a leader", "looking(keeper)"),
        Form("observing", "observing(SERVICE)", "a random observer", "observing(keeper)"),
        Form("read_only", "read_only(SERVICE)", "a random server in read-only mode", "read_only(keeper)"),
        Form(
            "lock-holder", "lock-holder(PATH)", "the client whose znode is first in the lock queue", "lock-holder(/l)"
        ),
        Form(
            "znode-owner", "znode-owner(PATH)", "the client whose session owns the ephemeral znode", "znode-owner(/a)"
        ),
        Form("server-of", "server-of(CLIENT)", "the server that the client is connected to", "server-of(c1)"),
    ),
    questions=(
        Question(
            "znode",
            1,
            2,
            "znode(PATH [, NODE])",
            "whether the znode exists, by default on the most up-to-date server",
            "znode(/a, n2)",
            gives=TRUTH,
        ),
        Question("data", 1, 2, "data(PATH [, NODE])", "the data of the znode", "data(/a) == 1"),
        Question(
            "version", 1, 2, "version(PATH [, NODE])", "the version of the znode", "version(/a) == 0", gives=NUMBER
        ),
        Question(
            "children", 1, 2, "children(PATH [, NODE])", "the number of children", "children(/l) == 50", gives=NUMBER
        ),
        Question(
            "zxid",
            1,
            1,
            "zxid(SERVICE | NODE)",
            "the zxid of the last applied transaction, as a number",
            "zxid(n1) == zxid(n2)",
            gives=NUMBER,
        ),
        Question(
            "logged",
            1,
            1,
            "logged(NODE)",
            "the zxid of the last transaction in the log, as a number",
            "logged(n1) > zxid(n1)",
            gives=NUMBER,
        ),
        Question(
            "zab-epoch",
            1,
            1,
            "zab-epoch(SERVICE | NODE)",
            "the current epoch of Zab; for a service, the highest",
            "zab-epoch(keeper) == 2",
            gives=NUMBER,
        ),
        Question(
            "sessions",
            1,
            1,
            "sessions(SERVICE | NODE)",
            "the number of sessions",
            "sessions(keeper) == 3",
            gives=NUMBER,
        ),
        Question(
            "expired", 1, 1, "expired(SERVICE)", "the number of expired sessions", "expired(keeper) == 1", gives=NUMBER
        ),
        Question(
            "session",
            1,
            1,
            "session(CLIENT)",
            "the state of the client's session: connected, suspended, expired, ...",
            "session(c1) == connected",
            gives=Gives("word", ("connecting", "connected", "read_only", "suspended", "expired", "closed")),
        ),
        Question(
            "server-of",
            1,
            1,
            "server-of(CLIENT)",
            "the server that the client is connected to",
            "server-of(c1) == n2",
            gives=NODE,
        ),
        Question(
            "lock-holder",
            1,
            1,
            "lock-holder(PATH)",
            "the client whose znode is first in the lock queue",
            "lock-holder(/l) == c1",
            gives=NODE,
        ),
        Question(
            "believers",
            1,
            1,
            "believers(PATH)",
            "the clients that believe they hold the lock",
            "count(believers(/l)) == 1",
            gives=NODE,
        ),
        Question(
            "watches", 1, 1, "watches(SERVICE | NODE)", "the number of watches", "watches(n1) == 50", gives=NUMBER
        ),
        Question(
            "notified",
            1,
            1,
            "notified(SERVICE | NODE)",
            "the number of watch events that clients received",
            "notified(c1) == 1",
            gives=NUMBER,
        ),
        Question("resource", 1, 1, "resource(NAME)", "the value of a resource", "resource(ledger) == new"),
        Question(
            "rejected",
            1,
            1,
            "rejected(SERVICE)",
            "the number of guarded writes that were fenced",
            "rejected(keeper) == 1",
            gives=NUMBER,
        ),
        Question(
            "overwritten",
            1,
            1,
            "overwritten(SERVICE)",
            "the number of guarded writes with an old token that were accepted",
            "overwritten(keeper) == 0",
            gives=NUMBER,
        ),
    ),
    roles=("leading", "following", "looking", "observing", "read_only"),
    places=("lock-holder", "znode-owner", "server-of"),
    rules=RULES,
    terminals={"KEEPER_SWITCH": "a flag like --ephemeral or --watch", "KEEPER_FLAG": "a flag like --version or --ttl"},
    names={
        **dict.fromkeys(OF_ZNODES, ("PATH",)),
        "reconnect": ("NODE",),
        "auth": ("digest",),
        "auth NAME": (),
    },
    flags={"KEEPER_FLAG": FLAGS},
)
