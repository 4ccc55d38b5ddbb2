"""The work for a walkthrough grows with its captions, and no faster."""

import pytest
from helpers.counted_work import counted_calls

from playground.cli.main import _main
from playground.teaching.lessons.lesson import Lesson
from playground.teaching.lessons.slides import text_slides


@pytest.mark.slow
def test_each_caption_adds_the_same_work_to_the_page(tmp_path):
    counts = []
    for captions in (2, 4, 6):
        script = tmp_path / f"captions-{captions}.chaos"
        steps = "".join(f"\n# Caption {number}.\nwait 1ms\n" for number in range(captions))
        script.write_text(f'# Why?\nset services=["raft"]\nset nodes=3\n{steps}', encoding="utf-8")
        with counted_calls(text_slides, Lesson.answered_by) as calls:
            assert _main(["learn", str(script), "--html", str(script.with_suffix(".html"))]) == 0
        counts.append(calls.total())
    few, more, most = counts
    assert most - more == more - few > 0
