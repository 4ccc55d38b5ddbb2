"""The import paths of release 1.0.0 that have moved. `moved` explains the entries."""

OF_1_0_0 = {
    "playground.teaching.lessons.grading:HEADING": "playground.teaching.lessons.hand_in",
    "playground.own_code.programs.arrangement:INTERNAL": "playground.own_code.programs.topics",
    "playground.runs.playing.async_cluster": "playground.testing.cluster",
    # The extras.
    "playground.serving": "playground.extras.serving",
    "playground.teaching.labs": "playground.extras.labs",
    "playground.systems.maelstrom": "playground.extras.hosts.maelstrom",
    "playground.systems.program": "playground.extras.hosts.program",
    "playground.systems.trio_program": "playground.extras.hosts.trio_program",
    "playground.systems.variables": "playground.extras.hosts.variables",
    "playground.systems.broker.kafka": "playground.extras.protocols.kafka",
    "playground.systems.keeper.zookeeper": "playground.extras.protocols.zookeeper",
    "playground.systems.store.redis": "playground.extras.protocols.redis",
    "playground.systems.redis_server": "playground.extras.protocols.redis_server",
    "playground.systems.ring.gateway": "playground.extras.protocols.redis.on_ring",
    "playground.systems.replicated.gateway": "playground.extras.protocols.redis.on_log",
    "playground.systems.store.limits": "playground.extras.protocols.redis.limits",
    "playground.systems.broker.limits": "playground.extras.protocols.kafka.limits",
    "playground.systems.keeper.limits": "playground.extras.protocols.zookeeper.limits",
    # These had lost some names before. An entry hides the move of its package, so it begins with the new path.
    "playground.own_code": "playground.extras.own_code playground.session.own_code",
    "playground.systems.maelstrom.guests.attributes": (
        "playground.extras.hosts.maelstrom.guests.attributes playground.extras.hosts.variables.copies"
    ),
    "playground.systems.maelstrom.search.cluster": (
        "playground.extras.hosts.maelstrom.search.cluster playground.extras.hosts.maelstrom.search.steps "
        "playground.extras.hosts.maelstrom.search.endings playground.extras.hosts.maelstrom.search.host"
    ),
    "playground.systems.maelstrom.search.story": (
        "playground.extras.hosts.maelstrom.search.story playground.extras.hosts.maelstrom.search.entries "
        "playground.extras.hosts.maelstrom.search.folding playground.extras.hosts.maelstrom.search.conclusion"
    ),
    "playground.systems.program.checks.settling": (
        "playground.extras.hosts.program.checks.settling playground.extras.hosts.program.checks.checker"
    ),
    "playground.systems.trio_program.settings": (
        "playground.extras.hosts.trio_program.settings playground.extras.hosts.program.settings"
    ),
    "playground.systems.trio_program.system": (
        "playground.extras.hosts.trio_program.system playground.extras.hosts.program.system "
        "playground.extras.hosts.program.no_crash"
    ),
    "playground.teaching.labs.submissions": (
        "playground.extras.labs.submissions playground.extras.labs.archives playground.extras.labs.layouts"
    ),
    # The shape of the five systems.
    "playground.systems.ring.speech": "playground.systems.ring.narration.messages",
    "playground.systems.ring.story": (
        "playground.systems.ring.narration.what_happened playground.systems.ring.narration.event_log"
    ),
    "playground.systems.ring.following": "playground.systems.ring.narration.request_walkthrough",
    "playground.systems.ring.reaction": "playground.systems.ring.narration.fault_walkthrough",
    "playground.systems.ring.report": "playground.systems.ring.narration.report",
    "playground.systems.ring.replicas": "playground.systems.ring.narration.one_key",
    "playground.systems.ring.beats": "playground.systems.ring.narration.member_change",
    "playground.systems.ring.blocked_move": "playground.systems.ring.narration.blocked_move",
    "playground.systems.ring.eviction": "playground.systems.ring.narration.eviction",
    "playground.systems.ring.showing": "playground.systems.ring.dashboard_defaults",
    "playground.systems.ring.spelling": "playground.systems.ring.real_setting_names",
    "playground.systems.ring.cure": "playground.systems.ring.safer_settings",
    "playground.systems.raft.speech": "playground.systems.raft.narration.messages",
    "playground.systems.raft.story": (
        "playground.systems.raft.narration.what_happened playground.systems.raft.narration.event_log"
    ),
    "playground.systems.raft.following": "playground.systems.raft.narration.request_walkthrough",
    "playground.systems.raft.reaction": "playground.systems.raft.narration.fault_walkthrough.walk",
    "playground.systems.raft.replicas": "playground.systems.raft.narration.one_key",
    "playground.systems.raft.election_steps": "playground.systems.raft.narration.fault_walkthrough.election",
    "playground.systems.raft.repair_steps": "playground.systems.raft.narration.fault_walkthrough.log_repair",
    "playground.systems.raft.servers": "playground.systems.raft.narration.fault_walkthrough.servers",
    "playground.systems.raft.spelling": "playground.systems.raft.real_setting_names",
    "playground.systems.broker.speech": "playground.systems.broker.narration.messages",
    "playground.systems.broker.story": "playground.systems.broker.narration.what_happened",
    "playground.systems.broker.following": "playground.systems.broker.narration.request_walkthrough",
    "playground.systems.broker.reaction": "playground.systems.broker.narration.fault_walkthrough",
    "playground.systems.broker.report": "playground.systems.broker.narration.report",
    "playground.systems.broker.story.events": "playground.systems.broker.narration.event_log",
    "playground.systems.broker.story.response": "playground.systems.broker.narration.since_fault",
    "playground.systems.broker.story.copies": "playground.systems.broker.narration.record_copies",
    "playground.systems.broker.showing": "playground.systems.broker.dashboard_defaults",
    "playground.systems.broker.spelling": "playground.systems.broker.real_setting_names",
    "playground.systems.broker.cure": "playground.systems.broker.safer_settings",
    "playground.systems.paxos.speech": "playground.systems.paxos.narration.messages",
    "playground.systems.paxos.story": (
        "playground.systems.paxos.narration.what_happened playground.systems.paxos.narration.event_log"
    ),
    "playground.systems.paxos.following": "playground.systems.paxos.narration.request_walkthrough",
    "playground.systems.paxos.reaction": "playground.systems.paxos.narration.fault_walkthrough",
    "playground.systems.paxos.report": "playground.systems.paxos.narration.report",
    "playground.systems.keeper.speech": "playground.systems.keeper.narration.messages",
    "playground.systems.keeper.story": (
        "playground.systems.keeper.narration.what_happened playground.systems.keeper.narration.event_log"
    ),
    "playground.systems.keeper.following": "playground.systems.keeper.narration.request_walkthrough",
    "playground.systems.keeper.reaction": "playground.systems.keeper.narration.fault_walkthrough.walk",
    "playground.systems.keeper.report": "playground.systems.keeper.narration.report",
    "playground.systems.keeper.words": "playground.systems.keeper.narration.abbreviations",
    "playground.systems.keeper.zab_steps": "playground.systems.keeper.narration.fault_walkthrough.zab",
    "playground.systems.replicated.speech": "playground.systems.replicated.narration.messages",
    "playground.systems.replicated.story": "playground.systems.replicated.narration.event_log",
    "playground.systems.replicated.following": "playground.systems.replicated.narration.request_walkthrough",
    "playground.systems.replicated.report": "playground.systems.replicated.narration.report",
    "playground.systems.replicated.raft_chapter": "playground.systems.replicated.narration.raft_chapter",
    "playground.systems.replicated.quorum_reaction": "playground.systems.replicated.narration.fault_walkthrough",
    "playground.systems.replicated.quorum_write": "playground.systems.replicated.narration.quorum_write",
    # The old names themselves.
    "cluster_playground.aliases": "cluster_playground.compat.aliases",
    "cluster_playground.earlier_console": "cluster_playground.compat.earlier_console",
    "cluster_playground.earlier_faults": "cluster_playground.compat.earlier_faults",
    "cluster_playground.earlier_figures": "cluster_playground.compat.earlier_figures",
    "cluster_playground.earlier_helpers": "cluster_playground.compat.earlier_helpers",
    "cluster_playground.earlier_layout": "cluster_playground.compat.earlier_layout",
    "cluster_playground.earlier_ledgers": "cluster_playground.compat.earlier_ledgers",
    "cluster_playground.earlier_outcomes": "cluster_playground.compat.earlier_outcomes",
    "cluster_playground.earlier_pictures": "cluster_playground.compat.earlier_pictures",
    "cluster_playground.earlier_programs": "cluster_playground.compat.earlier_programs",
    "cluster_playground.earlier_status": "cluster_playground.compat.earlier_status",
    "cluster_playground.earlier_words": "cluster_playground.compat.earlier_words",
    "cluster_playground.flat_systems": "cluster_playground.compat.flat_systems",
    "cluster_playground.flat_workloads": "cluster_playground.compat.flat_workloads",
    "cluster_playground.moved": "cluster_playground.compat.moved",
    "cluster_playground.moved_28f93e45": "cluster_playground.compat.moved_0_3_0",
    "cluster_playground.moved_49eb6c43": "cluster_playground.compat.moved_0_2_0",
    "cluster_playground.moved_828a549d": "cluster_playground.compat.moved_0_8_0",
    "cluster_playground.moved_c06ae8ac": "cluster_playground.compat.moved_0_7_0",
    "cluster_playground.moved_cdfbf4b6": "cluster_playground.compat.moved_0_9_0",
    "cluster_playground.moved_f575810": "cluster_playground.compat.moved_0_1_0",
    "cluster_playground.panes": "cluster_playground.compat.panes",
    "cluster_playground.renamed_fields": "cluster_playground.compat.renamed_fields",
    "cluster_playground.renamed_members": "cluster_playground.compat.renamed_members",
    "cluster_playground.retired": "cluster_playground.compat.retired",
    "cluster_playground.short_texts": "cluster_playground.compat.short_texts",
    "cluster_playground.templates": "cluster_playground.compat.templates",
    # The layers of the figures.
    "playground.figures.cost": "playground.figures.words.cost",
    "playground.figures.cost:WHOLLY": "playground.figures.record",
    "playground.figures.diagnosis": "playground.figures.measure.diagnosis",
    "playground.figures.down_shards": "playground.figures.measure.down_shards",
    "playground.figures.explanation": "playground.figures.explain.causes playground.figures.explain.periods",
    "playground.figures.explanation:explained": "playground.figures.meter",
    "playground.figures.explanation:is_further": "playground.figures.measure.summary",
    "playground.figures.explanation:with_causes": "playground.figures.released_fields",
    "playground.figures.full_outages": "playground.figures.measure.full_outages",
    "playground.figures.gaps": "playground.figures.measure.gaps",
    "playground.figures.history": "playground.figures.measure.history",
    "playground.figures.history:SIGNS": "playground.figures.words.labels",
    "playground.figures.intervals": "playground.figures.measure.intervals",
    "playground.figures.latencies": "playground.figures.measure.latencies",
    "playground.figures.measures": "playground.figures.words.labels",
    "playground.figures.outage_words": "playground.figures.words.outages",
    "playground.figures.outages": (
        "playground.figures.measure.outages playground.figures.measure.witness playground.figures.summary"
    ),
    "playground.figures.requests": "playground.figures.measure.requests",
    "playground.figures.server_watch": "playground.figures.measure.server_watch",
    "playground.figures.shard_outages": "playground.figures.measure.shard_outages",
    "playground.figures.stoppages": "playground.figures.measure.stoppages",
    "playground.figures.summary": "playground.figures.measure.summary playground.figures.released_fields",
    "playground.figures.trend": "cluster_playground.compat.panes.performance",
    "playground.figures.witness": "playground.figures.measure.witness",
    "playground.figures.wording": (
        "playground.figures.words.sentences playground.figures.words.labels playground.figures.words.outages"
    ),
    "playground.systems.broker.lookup:queued_commands": "playground.checks.calls",
    "tui.systems.ring.questions:COPIED": "tui.systems.questions:MOVED_COPIES",
    "playground.runs.narration.story.monitor": "playground.runs.narration.story.service_monitor",
    "playground.status.faults:absences": "cluster_playground.compat.earlier_figures",
}
