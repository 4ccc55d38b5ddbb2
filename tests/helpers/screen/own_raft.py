"""The solution of the Raft lab, as `playground play my_raft.py --with nodes=5` runs it."""

from __future__ import annotations

from helpers.own_nodes import scenario
from helpers.wrong_rafts import REFERENCE
from playground.config.own_code import with_node
from playground.model.spec import Spec


def own_raft() -> Spec:
    return with_node(scenario("lin-kv", changes="nodes=5,find_leader=true").spec, "my_raft.py", REFERENCE)
