"""Counts the records of `t` by key, with state and exactly once, into `counts`: python quix_program.py HOSTS FOLDER."""

import sys

from quixstreams import Application


def count(value, state):
    state.set("count", state.get("count", 0) + 1)
    return f"{value} {state.get('count')}"


if __name__ == "__main__":
    application = Application(
        sys.argv[1],
        consumer_group="counter",
        auto_offset_reset="earliest",
        processing_guarantee="exactly-once",
        commit_interval=0.2,
        state_dir=sys.argv[2],
        loglevel="WARNING",
    )
    source = application.topic("t", value_deserializer="str")
    target = application.topic("counts", value_serializer="str")
    application.dataframe(source).apply(count, stateful=True).to_topic(target)
    application.run()
