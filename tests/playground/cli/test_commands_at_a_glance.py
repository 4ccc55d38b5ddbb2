"""One cheap call of each command whose other tests are slow, so that the quick tests reach every command."""

import pytest
from helpers.releases import playground


@pytest.mark.parametrize(
    ("line", "code", "words"),
    [
        ("diff raft-leader-crash@1 raft-leader-crash@2", 1, "The runs diverge"),
        ("blame primary-backup-lost-write --futures 96 --jobs 1", 0, "Failure rate when the run continues"),
        ("export raft-leader-crash --html crash.html", 0, "Wrote crash.html"),
        ("coverage raft-leader-crash --seeds 1 --jobs 1", 0, "raft.5.2.campaign"),
        ("shrink primary-backup-lost-write --to small.toml", 0, "small.toml"),
        ("trace raft-leader-crash -o election.svg", 0, ""),
        ("explore keeper-lock-without-guid", 0, "waits forever"),
        ("share raft-leader-crash", 0, "playground1:"),
        ("completion bash", 0, "_PLAYGROUND_COMPLETE"),
    ],
    ids=lambda each: str(each).partition(" ")[0],
)
def test_a_command_does_its_work(line, code, words, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    ran = playground(*line.split())
    assert (ran.code, words in ran.both) == (code, True), ran.both
    assert [each for each in line.split() if "." in each and not (tmp_path / each).exists()] == []
