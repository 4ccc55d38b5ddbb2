"""`playground run --markdown`, read back with a Markdown parser."""

from pathlib import Path
from random import Random

import pytest
from markdown_it import MarkdownIt

from playground.report.document import run_document
from playground.report.report import report_of
from playground.text.document import Code, Document, Paragraph, Table, bullets
from playground.text.layout import grid
from playground.text.markdown import as_markdown
from tests.helpers.measured import script
from tests.helpers.releases import playground

PARSER = MarkdownIt("commonmark").enable(["table", "strikethrough"])
MARKUP = [
    "*",
    "**",
    "_",
    "__",
    "`",
    "```",
    "[a](b)",
    "![",
    "<b>",
    "</td>",
    "&amp;",
    "|",
    "\\",
    "#",
    "~~",
    "- ",
    "1. ",
    ">",
]


def texts(markdown):
    """The text of each paragraph, heading and cell. Any markup other than the report's own bold type fails."""
    for token in PARSER.parse(markdown):
        if token.type == "inline":
            assert {child.type for child in token.children} <= {"text", "strong_open", "strong_close"}, token.content
            yield "".join(child.content for child in token.children)


@pytest.mark.parametrize("seed", range(5))
def test_any_text_is_rendered_as_itself(seed):
    chance = Random(seed)
    for _ in range(100):
        text = "".join(chance.choices([*MARKUP, "a", "b c", " ", "+", "=", "---"], k=chance.randint(1, 6))).strip()
        if not text:
            continue
        document = Document(
            Paragraph(text), [Paragraph(text), bullets([text]), Table([[text, "x"], ["y", text]], grid)]
        )
        assert list(texts(as_markdown([document]))) == [text, text, text, text, "x", "y", text]


def test_a_code_block_cannot_be_closed_by_its_text():
    text = "````\n# no heading\n```"
    markdown = as_markdown([Document(Paragraph("Title"), [Code(text)])])
    assert [token.content for token in PARSER.parse(markdown) if token.type == "fence"] == [f"{text}\n"]


def test_a_report_has_the_question_the_results_and_the_command():
    question = "Is *Raft* <b>safe</b> | [here](x)?"
    _, result = script(f'# {question}\nset services=["raft"]\nwait 1s\nkill leader for 1s\nwait 1s\n')
    report = report_of(result)
    markdown = as_markdown([run_document(report, is_full=True)])
    found = list(texts(markdown))

    assert found[0].endswith(question)
    headings = ["Setup", "Phases", "Outages", "Events", "Summary", "Assumptions", "Reproduce"]
    assert [text for text in found if text in headings] == headings
    assert {cell for row in report.results.outages.grid() for cell in row} <= set(found)
    assert set(report.headline) <= set(found)
    assert {phase.label for phase in report.results.phases} <= set(found)
    assert {label for label, _ in report.summary_table()[1:]} <= set(found)
    assert result.repeat in [token.content.strip() for token in PARSER.parse(markdown) if token.type == "fence"]


def test_the_script_in_a_report_gives_the_same_run():
    text = 'set services=["raft"]\nwait 1s\nlet old = leader\npause old for 500ms\nevery 300ms for 1s restart random\n'
    _, result = script(text, "nodes=3")
    _, again = script(result.setup.script)
    assert again.digest == result.digest


def test_the_option_replaces_its_own_file_but_not_a_users(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("t.chaos").write_text('set services=["raft"]\nwait 100ms\n', encoding="utf-8")
    Path("notes.md").write_text("# My notes\n", encoding="utf-8")

    assert [playground("run", "t.chaos", "--markdown", "t.md").code for _ in range(2)] == [0, 0]
    assert playground("run", "t.chaos", "--markdown", "notes.md").code == 2
    assert Path("notes.md").read_text(encoding="utf-8") == "# My notes\n"


def test_the_appendix_has_each_client_and_kind_of_request_even_if_they_are_alike():
    _, result = script('set services=["raft"]\nwait 2s\nslow * -- * 30ms\nwait 2s\n')
    main, _, appendix = as_markdown([run_document(report_of(result), is_full=True)]).partition("Appendix")
    groups = {"app1", "app2", "reads", "writes"}
    assert groups <= set(texts(appendix))
    assert {"app1", "app2"}.isdisjoint(texts(main))
