"""The import paths of release 0.9.0 that have moved. `moved` explains the entries."""

OF_0_9_0 = {
    "playground.figures.diagnosis:NEARLY_ALL": "playground.figures.intervals",
    "playground.figures.downtimes": "playground.figures.down_shards",
    "playground.figures.downtimes:Downtimes": "playground.figures.down_shards:DownShards",
    "playground.figures.meter:LOOK": "playground.figures.server_watch",
    "playground.runs.commands.untested": "playground.runs.commands.assumptions",
    "playground.status.faults:queue_time": "playground.figures.diagnosis",
    "tui.dialogs.menu:KEYS": "tui.dialogs.window",
    "tui.screens.palette": "tui.screens.help",
    "tui.screens.palette:Palette": "tui.screens.help:Help",
    "tui.systems.keeper.words": "playground.systems.keeper.words",
    "tui.systems.display:is_answer": "playground.session.plugin.speech:is_named_response",
    "tui.systems.broker.messages:is_quiet_broker": "tui.systems.broker.display:DISPLAY.is_quiet",
    "tui.systems.keeper.messages:is_quiet_keeper": "tui.systems.keeper.display:DISPLAY.is_quiet",
    "tui.systems.broker.words:says": "tui.systems.broker.display:DISPLAY.speech.short",
    "tui.systems.keeper.words:says": "tui.systems.keeper.display:DISPLAY.speech.short",
    "tui.systems.raft.display:says": "tui.systems.raft.display:DISPLAY.speech.short",
    "tui.systems.synod.messages:says": "tui.systems.synod.display:DISPLAY.speech.short",
    "tui.views.inspector:MAX_STEPS": "tui.live.stepping",
}
