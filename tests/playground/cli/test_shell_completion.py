"""A real shell completes commands, options, scenarios and lessons."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

SCRIPTS = {
    "bash": 'eval "$(playground completion bash)"; COMP_WORDS=($LINE); COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); '
    '_playground_completion playground; printf "%s\\n" "${COMPREPLY[@]}"',
    "fish": 'playground completion fish | source; complete -C "$LINE"',
    # Outside its line editor zsh has no completion system, so the two functions that the script calls are given here.
    "zsh": 'compdef() { }; compadd() { print -l $completions }; eval "$(playground completion zsh)"; '
    "words=(${=LINE}); CURRENT=$#words; _playground_completion",
}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("shell", "line", "word"),
    [
        ("bash", "swe", "sweep"),
        ("bash", "play --gl", "--glyphs"),
        ("bash", "learn first-l", "first-look"),
        *((shell, "run raft-leader-cr", "raft-leader-crash") for shell in SCRIPTS),
    ],
)
def test_a_shell_completes(shell: str, line: str, word: str, tmp_path: Path) -> None:
    if shutil.which(shell) is None:
        pytest.skip(f"{shell} is not there")
    program = tmp_path / "playground"
    program.write_text(f'#!/bin/sh\nexec "{sys.executable}" -m playground "$@"\n')
    program.chmod(0o755)
    given = {"PATH": f"{tmp_path}{os.pathsep}{os.environ['PATH']}", "HOME": str(tmp_path), "LINE": f"playground {line}"}
    done = subprocess.run([shell, "-c", SCRIPTS[shell]], env=given, capture_output=True, text=True, timeout=300)
    assert word in done.stdout.split(), done.stderr
