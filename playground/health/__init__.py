"""How each service is doing, said once. Nothing here names a system or changes a history, and no checker reads it.

A system says what its service looks like now, in a subclass of `state.ServiceState`. A `timeline.Timeline` turns the
successive states into leaderships, times without a leader and changes of health. A `story.Narrator` puts the changes
into sentences, and gives the `response` to the latest faults.
Why a shard is down is a record of `causes`, which `cause_words` puts into words.
Pictures, reports, questions, the settle phase and the exported page read the state and the timeline.

Start with `state`, then read `timeline`.
"""
