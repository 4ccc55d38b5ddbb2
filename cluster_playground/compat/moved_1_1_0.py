"""The import paths of release 1.1.0 that have moved. `moved` explains the entries."""

OF_1_1_0 = {
    "playground.cli.guessed_arguments:has_only_tests": "cluster_playground.compat.earlier_programs",
    "playground.figures.meter:MOST_ERRORS": "playground.figures.tally",
    "playground.figures.meter:START_LOOK": "playground.figures.startup",
    "playground.figures.words.cost:cost_sentence": "cluster_playground.compat.earlier_outcomes",
    "playground.runs.playing.shortcuts:SETTLING_LOAD": "playground.runs.playing.easing:AFTER_EARLY_END",
    "playground.session.load:TRICKLE": "playground.session.workload",
    "playground.systems.broker.state.settling:TRICKLE": "playground.session.workload",
    "tui.screens.lesson_keys:DETOUR_ACTIONS": "tui.screens.lesson_ending",
    "tui.screens.lesson_keys:FOR_A_GOAL": "tui.screens.lesson_footer",
    "tui.screens.lesson_keys:GIVE_WAY": "tui.screens.lesson_footer",
    "tui.screens.lesson_keys:YES_OR_NO": "tui.screens.lesson_yes_no",
}
