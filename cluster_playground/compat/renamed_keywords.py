"""The parameters that a function had in a release under another name.

`aliases` wraps these functions when their module is imported, so their source has only today's names.
"""

from __future__ import annotations

from collections.abc import Mapping
from operator import attrgetter
from types import ModuleType

from cluster_playground.compat.renamed_members import new_names
from cluster_playground.keywords import old_keywords

KEYWORDS = {
    "algorithms.broker.client.membership:Membership.ask": "patience=timeout",
    "algorithms.broker.client.session:Session.ask": "patience=timeout",
    "algorithms.paxos.state:Preparation.__init__": "patience=timeout",
    "algorithms.ring.cassandra:CassandraMachine.__init__": "removal=edition",
    "nodes.host.host:Host.__init__": "patience=idle_timeout",
    "nodes.host.host:open_host": "patience=idle_timeout",
    "playground.checks.drawing:draw": "witness=counterexample",
    "playground.checks.drawing:proof_of": "witness=counterexample",
    "playground.cli.sections:Sectioned.format_options": "ctx=context",
    "playground.extras.hosts.maelstrom.guests.program:Command.__init__": "patience=timeout",
    "playground.extras.hosts.maelstrom.guests.sandbox:Sandbox.__init__": "patience=timeout",
    "playground.extras.hosts.maelstrom.search.progress:Progress.__init__": "patience=recovery_timeout",
    "playground.extras.hosts.trio_program.program:Program.__init__": "patience=timeout",
    "playground.extras.own_code.programs.trace:decisive": "happenings=events",
    "playground.figures.explain.causes:phases_of": "witness=context",
    "playground.figures.measure.down_shards:DownShards.__init__": "patience=slow_threshold",
    "playground.figures.measure.full_outages:FullOutages.__init__": "patience=slow_threshold",
    "playground.figures.measure.gaps:Gaps.__init__": "witness=context",
    "playground.figures.measure.history:HistoryRecorder.__init__": "patience=slow_threshold",
    "playground.figures.measure.load:LoadMeter.__init__": "patience=slow_threshold",
    "playground.figures.measure.outages:Outages.__init__": "witness=context",
    "playground.figures.measure.requests:Request.has_latency": "patience=slow_threshold",
    "playground.figures.measure.requests:Request.is_troubled": "patience=slow_threshold",
    "playground.figures.measure.shard_outages:ShardOutages.__init__": "witness=context",
    "playground.figures.measure.summary:is_further": "stoppage=unavailability",
    "playground.figures.tally:Tally.__init__": "patience=slow_threshold",
    "playground.figures.words.sentences:format_unavailability": "stoppage=unavailability",
    "playground.figures.words.sentences:of_unavailability": "stoppage=unavailability",
    "playground.figures.words.sentences:what_stopped": "stoppage=unavailability",
    "playground.io.fresh:start": "patience=cpu_time_limit",
    "playground.runs.playing.evidence:run_scenario": "patience=make_deadline",
    "playground.runs.reports.holdings_table:change_of": "each=history",
    "playground.status.timeline:Timeline.__init__": "patience=slow_threshold",
    "playground.teaching.lessons.scene:Scene.play": "patience=time_limit",
    "playground.teaching.lessons.scene:Scene.start": "patience=time_limit",
}
"""The renamed parameters as `old=new` pairs, keyed by the current `module:name` of their function or method."""


def accept_old_keywords(module: ModuleType, functions: Mapping[str, str]) -> None:
    """Wrap functions of a module. `functions` has the entries of `KEYWORDS` by the function's qualified name."""
    for path, pairs in functions.items():
        class_name, _, name = path.rpartition(".")
        owner = attrgetter(class_name)(module) if class_name else module
        wrap = old_keywords(**new_names(pairs))
        setattr(owner, name, wrap(getattr(owner, name)))
