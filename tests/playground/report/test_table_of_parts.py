"""The table with which a report starts if a broker has several topics or groups."""

from helpers.measured import script

from playground.report.document import run_document
from playground.report.report import report_of
from playground.report.sections import part_section
from playground.text.console import plain_lines
from playground.text.phrases import lasting

BROKER = 'set services=["broker"]\n'
TOPICS = """set topic.orders.traffic=20
set topic.clicks.acks=1
set topic.clicks.traffic=20
set topic.clicks.group=analytics
wait 1s
isolate partition-leader(clicks/0) for 2s
wait 2s
"""


def test_each_topic_and_group_has_a_row_that_agrees_with_the_raw_requests():
    _, result = script(BROKER + TOPICS)
    table, _ = part_section(result.overview).blocks
    rows = {label: cells for label, *cells in table.rows[1:]}
    figures = result.figures["broker"]
    assert set(rows) == {"topic orders", "topic clicks", *(f"group {name}" for name in figures.groups)}

    # Only the topic with acks=1 can lose writes.
    assert figures.lost_writes > 0
    assert (rows["topic clicks"][1], rows["topic orders"][1]) == (str(figures.lost_writes), "0")
    requests = result.overview.experiences["broker"].requests
    for topic in ("orders", "clicks"):
        own = [it for it in requests if topic in (it.topic, *(shard.partition("/")[0] for shard in it.shards))]
        slowest = max(request.took for request in own)
        assert rows[f"topic {topic}"][2] == lasting(slowest)

    first_lines = plain_lines(run_document(report_of(result)).blocks, 78)[: len(table.rows)]
    assert first_lines == plain_lines([table], 78)


def test_one_topic_with_one_group_needs_no_table():
    _, result = script(f"{BROKER}wait 1s\nkill n1\nwait 2s")
    assert plain_lines([part_section(result.overview)], 78) == []
