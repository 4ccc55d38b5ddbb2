"""The part of `moved.MOVED` for 0.8.0 (commit 828a549d), after which figures replaced the tiles' sentences."""

OF_0_8_0 = {
    "playground.debug.causes.absence:ENDS": "playground.debug.causes.graph",
    "algorithms.raft.etcd:EtcdMachine": "algorithms.raft.without_tcp",
    "algorithms.raft.etcd:connect": "algorithms.raft.without_tcp",
    "algorithms.raft.etcd:connected": "algorithms.raft.without_tcp",
    "algorithms.raft.etcd:connection_reset": "algorithms.raft.without_tcp",
    "algorithms.raft.etcd:imitates_etcd": "algorithms.raft.without_tcp",
    "algorithms.replicated.round_robin:RoundRobinClient": "algorithms.replicated.without_tcp",
    "playground.runs.narration.console:answered": "cluster_playground.earlier_console",
    "playground.runs.narration.story.outcome:Clients": "cluster_playground.earlier_outcomes",
    "playground.runs.narration.story.outcome:Got": "cluster_playground.earlier_outcomes",
    "playground.runs.narration.story.outcome:PAUSE": "playground.status.patience",
    "playground.runs.narration.story.outcome:SinceAction": "cluster_playground.earlier_outcomes",
    "tui.control.playback:READS": "tui.live.answer_line",
    "tui.dashboard.narrative:last_action": "cluster_playground.earlier_outcomes",
    "tui.dashboard.outcome:Part": "cluster_playground.earlier_outcomes",
    "tui.live.replaying:PROMPTLY": "cluster_playground.earlier_outcomes",
    "tui.live.replaying:last_change": "cluster_playground.earlier_outcomes",
}
