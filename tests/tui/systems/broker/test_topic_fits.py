"""When the picture of a topic has room."""

from types import SimpleNamespace

from tui.systems.broker.lesson_topic import topic_fits


def test_several_topics_fit_only_if_the_caller_leaves_out_their_records():
    canvas = SimpleNamespace(width=80, height=16)
    partitions = [SimpleNamespace(key=SimpleNamespace(topic=name)) for name in ("orders", "refunds")]
    assert topic_fits(canvas, partitions[:1])
    assert not topic_fits(canvas, partitions)
    assert topic_fits(canvas, partitions, with_records=False)
