"""The import paths of release 1.3.0 that have moved. `moved` explains the entries."""

OF_1_3_0 = {
    "algorithms.broker.client.outcomes:place": ":write_partition",
    "playground.runs.reports.cost_cells:COMMIT_DISCOUNT": "playground.runs.incidents.ranking",
    "playground.runs.reports.cost_cells:OVERLOAD_DISCOUNT": "playground.runs.incidents.ranking",
    "playground.runs.reports.cost_cells:SUSTAINED_OVERLOAD": "playground.runs.incidents.ranking",
    "playground.runs.reports.impact:impact_sentences": "cluster_playground.compat.earlier_reports",
    "playground.runs.reports.timeline:MOST_PERIODS": "playground.runs.reports.step_events:MOST_NODE_EVENTS",
    "tui.dashboard.about:wrapped": "tui.drawing.wrapping",
    "tui.live.live": "tui.live.keyframe_saver tui.live.user_requests",
    "tui.systems.broker.words:place": ":write_partition",
    "tui.views.dashboard:FAR": "tui.views.part_keys",
}
