"""The lanes in a lesson show what its text claims of the three rebalance protocols."""

from pathlib import Path

import pytest

from playground.io.errors import BadInput
from playground.record.incidents.group_record import unread_times
from playground.teaching.lessons import parser
from playground.teaching.lessons.compared_lanes import WIDTH, compared_panels, lanes_drawing
from playground.teaching.lessons.passage import Passage
from playground.teaching.lessons.plain import spoken

TEXT = Path(parser.__file__).with_name("consumer-protocol.md").read_text(encoding="utf-8")
LINE = "lanes eager, cooperative, consumer protocol"


def lesson_with(line=LINE):
    assert LINE in TEXT
    return parser.read_lesson(TEXT.replace(LINE, line), "consumer-protocol", "consumer-protocol.md")


@pytest.mark.slow
def test_a_frozen_member_stops_all_partitions_only_in_the_eager_rebalance():
    lesson = lesson_with()
    (page,) = (number for number, page in enumerate(lesson.pages) if page.focus.lanes)
    panels = compared_panels(lesson, page)
    # The frozen member has three. Only the consumer protocol can move one of the others meanwhile.
    assert [len(unread_times(panel.pauses)) for panel in panels] == [6, 3, 4]
    assert [{pause.successor for pause in panel.pauses} for panel in panels] == [{""}, {""}, {"", "c3"}]
    assert len({len(panel.time) for panel in panels}) == 1

    drawing = lanes_drawing(lesson, page)
    assert max(map(len, drawing.splitlines())) <= WIDTH
    plain = spoken(Passage("drawing", drawing))
    assert [line[4:] for line in plain.splitlines()] == drawing.splitlines(), "The columns stay aligned."


@pytest.mark.parametrize("line", ["lanes", "lanes a,,b", "lanes a, b, c, d, e, f"])
def test_lanes_need_a_title_for_each_cluster_and_a_cluster_for_each_title(line):
    with pytest.raises(BadInput, match="lanes"):
        lesson_with(line)
