"""The import paths of release 1.1.0 that have moved. `moved` explains the entries."""

OF_1_1_0 = {
    "algorithms.broker.controller.topics:place": "algorithms.broker.controller.placement",
    "playground.cli.guessed_arguments:has_only_tests": "cluster_playground.compat.earlier_programs",
    **{
        f"playground.debug.reports.comparison_table:{name}": "playground.debug.reports.comparison_rows"
        for name in ("MAIN", "LARGE", "VERY_LARGE", "FEW_POINTS", "MANY_POINTS", "DESCRIBES")
    },
    "playground.figures.meter:MOST_ERRORS": "playground.figures.tally",
    "playground.figures.meter:START_LOOK": "playground.figures.startup",
    "playground.figures.words.cost:Cost": "playground.figures.record",
    "playground.figures.words.cost:cost_sentence": "cluster_playground.compat.earlier_outcomes",
    "playground.runs.playing.shortcuts:SETTLING_LOAD": "playground.runs.playing.easing:AFTER_EARLY_END",
    "playground.runs.reports.moves_by_step:moves_by_step": "cluster_playground.compat.earlier_figures",
    "playground.session.load:TRICKLE": "playground.session.workload",
    "playground.systems.broker.narration.since_fault": "playground.systems.broker.narration.tile_line",
    "playground.systems.broker.state.settling:TRICKLE": "playground.session.workload",
    "tui.dashboard.outcome:draw_outcome": "tui.dashboard.tile_line:draw_line",
    "tui.dashboard.outcome:rows_of_outcome": "tui.dashboard.tile_line:rows_of_line",
    "tui.screens.lesson_keys:DETOUR_ACTIONS": "tui.screens.lesson_ending",
    "tui.screens.lesson_keys:FOR_A_GOAL": "tui.screens.lesson_footer",
    "tui.screens.lesson_keys:GIVE_WAY": "tui.screens.lesson_footer",
    "tui.screens.lesson_keys:YES_OR_NO": "tui.screens.lesson_yes_no",
    "tui.systems.broker.copies": "tui.systems.broker.lesson_partition",
    "tui.systems.broker.notes:BY_MEANING": "tui.systems.broker.key",
    "tui.systems.broker.notes:KEY": "tui.systems.broker.key:OF_RECORDS",
    "tui.systems.broker.notes:WATERMARK": "tui.systems.broker.key",
    "tui.systems.broker.partitions:LEADS": "tui.systems.broker.replica_signs",
    "tui.systems.broker.partitions:draw_replica": "tui.systems.broker.replica_signs",
    "tui.systems.broker.table:UNREAD": "tui.systems.broker.row",
    "tui.systems.broker.topic": "tui.systems.broker.lesson_topic",
    "tui.systems.broker.topic:NEWS": "tui.systems.broker.hand_overs",
    "tui.systems.ring.boxes": "tui.systems.ring.lesson_boxes",
    "tui.systems.ring.change": "tui.systems.ring.move tui.systems.ring.move_steps",
    "tui.systems.ring.chunks": "tui.systems.ring.file_strip",
    "tui.systems.ring.frame": "tui.systems.ring.values",
    "tui.systems.ring.keys": "tui.systems.ring.key_on_disks",
    "tui.systems.ring.replicas": "tui.systems.ring.key_panel",
    "tui.systems.ring.transfer": "tui.systems.ring.move",
    "tui.systems.ring.wheel": "tui.systems.ring.circle tui.tiles.labels",
    **{
        f"tui.tiles.band:{name}": "cluster_playground.compat.tiles.braille_band"
        for name in ("THIN", "USUAL", "THICK", "STROKES", "painted")
    },
    "tui.tiles.calm_consensus": "cluster_playground.compat.tiles.calm_consensus",
    "tui.tiles.member:with_timers": "cluster_playground.compat.tiles.timers",
}
