"""Checks a history file as `playground check` does, without printing."""

from playground.cli.handlers.check import VERDICTS, check_file


def run_check(path, options):
    """Return the exit code and the text for one file."""
    checked = check_file(path, options)
    return VERDICTS[checked.holds][0], checked.text(options)
