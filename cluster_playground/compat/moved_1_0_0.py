"""The import paths of release 1.0.0 that have moved. `moved` explains the entries."""

OF_1_0_0 = {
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
    "playground.figures.witness": "playground.figures.measure.witness",
    "playground.figures.wording": (
        "playground.figures.words.sentences playground.figures.words.labels playground.figures.words.outages"
    ),
    "playground.status.faults:absences": "cluster_playground.compat.earlier_figures",
}
