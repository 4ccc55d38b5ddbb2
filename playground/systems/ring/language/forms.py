"""The commands, selectors and questions that a ring adds to those of the store.

They are used for grammar, help and completion, and import no algorithm.
"""

from playground.model import NODE, NUMBER, TRUTH, Flags, Form, Forms, Gives, Question

RULES = r"""
?path: NAME -> bare_path | PATH -> bare_path | ZNODE -> bare_path | STRING -> quoted_path
?number: INTEGER | FLOAT
SHA256.5: /sha256\s+[0-9a-f]{64}\b/
WEIGHT_FLAG.4: /--weight(?=\s+[-+.\d])/
"""

FORMS = Forms(
    verbs="playground.systems.ring.language.verbs",
    answers="playground.systems.ring.language.questions",
    commands=(
        Form(
            "delete",
            "[SERVICE:] delete KEY [--n N] [--w W] [on CLIENT]",
            "delete a key from the ring",
            "delete x",
            grammar='"delete" key reach -> delete',
        ),
        Form(
            "add",
            "[SERVICE:] add node [NAME] [--weight W]",
            "add a node to the ring (and to etcd's voters in the production preset); "
            "it is created if it does not exist, by default with the next free name",
            "add node n6",
            grammar='"add" "node" [NAME] [WEIGHT_FLAG number] -> add_node',
        ),
        Form(
            "add",
            "[SERVICE:] add N nodes",
            "add nodes with the next free names; the production preset handles them one at a time",
            "add 2 nodes",
            grammar='"add" INTEGER ("node" | "nodes") -> add_nodes',
        ),
        Form(
            "remove",
            "[SERVICE:] remove node NODE [--force]",
            "remove a node from the ring (and from etcd's voters in the production preset) without stopping it; "
            "--force does not wait until its keys are copied, and may lose writes",
            "remove node n2",
            grammar='"remove" "node" node [FORCE_FLAG] -> remove_node',
        ),
        Form(
            "remove",
            "[SERVICE:] remove N nodes",
            "remove the last N nodes in reverse order; the production preset handles them one at a time",
            "remove 2 nodes",
            grammar='"remove" INTEGER ("node" | "nodes") -> remove_nodes',
        ),
        Form(
            "weight",
            "[SERVICE:] weight NODE W",
            "give this node W times the usual number of tokens",
            "weight n3 2",
            grammar='"weight" node number -> set_weight',
        ),
        Form(
            "repair",
            "[SERVICE:] repair [NODES]",
            "start an anti-entropy repair on these ring members (default: all), like `nodetool repair`",
            "repair n1",
            grammar='"repair" [nodes] -> repair',
        ),
        Form(
            "file",
            "[SERVICE:] file put PATH [as NAME]",
            "store a local file on the ring, in chunks; `input` is the file named by --input",
            'file put "report.pdf" as report',
            grammar='"file" "put" path ["as" key] [SHA256] -> put_file',
        ),
        Form(
            "file",
            "[SERVICE:] file get NAME",
            "read the file back and compare it byte by byte",
            "file get report",
            grammar='"file" "get" key -> get_file',
        ),
    ),
    selectors=(
        Form("owner", "owner(KEY)", "the node that owns the key: the first of its preference list", "owner(x)"),
        Form("replica", "replica(KEY, NUMBER)", "the node at this position of the preference list", "replica(x, 2)"),
        Form(
            "outsider", "outsider(KEY)", "a random member of the ring that is not a replica of the key", "outsider(x)"
        ),
    ),
    questions=(
        Question(
            "epoch",
            1,
            1,
            "epoch(SERVICE | NODE)",
            "the epoch of the ring; for a service, the highest",
            "epoch(ring) == 3",
            gives=NUMBER,
        ),
        Question(
            "moving",
            1,
            1,
            "moving(SERVICE)",
            "whether ranges of the ring are moving to new owners",
            "not moving(ring)",
            gives=TRUTH,
        ),
        Question(
            "ranges",
            1,
            1,
            "ranges(SERVICE | NODE)",
            "the number of ranges into which the tokens divide the ring",
            "ranges(ring) < 100",
            gives=NUMBER,
        ),
        Question("member", 1, 1, "member(NODE)", "whether the node owns ranges of the ring", "member(n4)", gives=TRUTH),
        Question("weight", 1, 1, "weight(NODE)", "the weight of the node in the ring", "weight(n1) == 2", gives=NUMBER),
        Question(
            "alive",
            2,
            2,
            "alive(NODE, NODE)",
            "whether the second node considers the first one alive",
            "not alive(n3, n1)",
            gives=TRUTH,
        ),
        Question("owner", 1, 1, "owner(KEY)", "the node that owns the key", "owner(x) == n2", gives=NODE),
        Question(
            "keys",
            1,
            1,
            "keys(NODE)",
            "the number of keys on the node, tombstones included",
            "keys(n4) > 0",
            gives=NUMBER,
        ),
        Question(
            "holds", 2, 2, "holds(NODE, KEY)", "whether the node has a value for the key", "holds(n1, x)", gives=TRUTH
        ),
        Question(
            "replicas",
            1,
            1,
            "replicas(KEY)",
            "the number of members that have a value for the key",
            "replicas(x) == 3",
            gives=NUMBER,
        ),
        Question(
            "siblings",
            1,
            1,
            "siblings(KEY)",
            "the number of concurrent values of the key",
            "siblings(x) == 2",
            gives=NUMBER,
        ),
        Question(
            "clock-size",
            1,
            1,
            "clock-size(KEY)",
            "the number of intervals in the key's clock, which grows with its writers",
            "clock-size(x) < 10",
            gives=NUMBER,
        ),
        Question(
            "suspicions",
            1,
            1,
            "suspicions(NODE)",
            "the number of nodes that suspect this one",
            "suspicions(n3) > 0",
            gives=NUMBER,
        ),
        Question(
            "flaps",
            1,
            1,
            "flaps(NODE)",
            "how often the node went from suspected back to alive; the highest count among its peers",
            "flaps(n3) > 1",
            gives=NUMBER,
        ),
        Question(
            "hint-age",
            1,
            1,
            "hint-age(SERVICE | NODE)",
            "the age of the oldest hint by its holder's monotonic clock; 0 without hints",
            "hint-age(ring) < 2s",
            gives=NUMBER,
        ),
        Question(
            "hints",
            1,
            1,
            "hints(SERVICE | NODE)",
            "the number of hints for other nodes",
            "hints(ring) == 0",
            gives=NUMBER,
        ),
        Question(
            "strays",
            1,
            1,
            "strays(SERVICE | NODE)",
            "the number of keys on nodes that do not own them",
            "strays(n2) == 0",
            gives=NUMBER,
        ),
        Question(
            "converged",
            1,
            1,
            "converged(SERVICE)",
            "whether all replicas of every key are equal",
            "converged(ring)",
            gives=TRUTH,
        ),
        Question(
            "moved",
            3,
            3,
            "moved(PLACEMENT, NODES, NODES)",
            "the percentage of keys that move when the number of nodes changes; by modulo, ring, rendezvous or jump",
            "moved(modulo, 10, 11) > 88",
            gives=NUMBER,
        ),
        Question(
            "file",
            1,
            1,
            "file(NAME)",
            "whole or missing, after the newest `file get` has ended",
            "file(report) == whole",
            gives=Gives("word", ("whole", "missing")),
        ),
    ),
    places=("owner", "replica", "outsider"),
    rules=RULES,
    terminals={"WEIGHT_FLAG": "--weight with a number"},
    names={"delete": ("KEY",), "add node": ("NEW",), "file put": ("input",), "file get": ("NAME",)},
    flags={
        "REACH_FLAG": Flags({"delete": ("--n 3", "--w 1")}),
        "WEIGHT_FLAG": Flags({"add node": ("--weight 2",)}),
        "FORCE_FLAG": Flags({"remove node": ("--force",)}),
    },
)
