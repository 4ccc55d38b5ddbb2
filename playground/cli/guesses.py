"""Advice on a command line that has been refused: what the person has probably meant, as a line that works.

It is only asked after a refusal, so it changes nothing that works, and a correct line does not import it.
"""

import re
from collections.abc import Sequence
from difflib import get_close_matches

import click

from playground.cli.guessed_arguments import ALL, FOR_SCENARIOS, meanings_of, misplaced, on_step
from playground.config import CLUSTERS, FOR_SCRIPTS, is_other_name_of_setting, is_setting, named_cluster
from playground.io import BadInput, as_argument, brief, did_you_mean
from playground.model.catalogue import system_called

WAYS_TO_BEGIN = (
    'Run "playground" to watch a cluster, "playground run one-crash" to script faults, or "playground learn '
    'first-look" to take a lesson. See "playground --help" for more commands.'
)
OTHER_TOOLS = {
    "ls examples example scenarios scenario search find systems": "list",
    "demo watch ui tui gui dashboard up console shell repl": "play",
    "tutorial tour intro guide quickstart": "learn first-look",
    "lesson lessons course": "learn",
    "labs": "lab",
    "quiz exam exercises": "practice",
    "init new create template generate copy edit": "run one-crash --show-script > mine.chaos",
    "show cat describe": "run one-crash --show-script",
    "sim simulate exec chaos inject script report": "run one-crash",
    "compare bench benchmark": "run one-crash --compare nodes=3,5",
    "config settings validate lint": "run one-crash --show-settings",
    "fuzz stress": "sweep random-faults",
    "log logs": "run one-crash --events",
    "explain debug": "why --help",
    "minimize reduce": "shrink --help",
    "verify": "check --help",
    "commands man manual usage": "--help-all",
}
"""What commands are called elsewhere, and the line that does that here."""

OTHER_OPTIONS = {
    "--chaos --faults --nemesis --random": "--profile",
    "--profile --faults --nemesis": "--chaos",
    "--runs --iterations --repeat --count --times": "--seeds",
    "-j --parallel --workers": "--jobs",
    "-n --servers --size": "--nodes",
    "-s": "--seed --set",
    "-o --out --output --report --format": "--html --json --junit --to",
    "--dry-run --print --show --source": "--show-script --show-settings",
    "--debug --log --trace": "--verbose --events",
    "--config --cluster": "--use --set",
    "--timeout --duration --limit --for": "--time",
}
"""The same for options. Those that the command has are offered."""

SIMILAR = 0.75
"""Below this, a word is another word, and no typing mistake: "start" and "share" have 0.6."""


def on_unknown_command(arguments: Sequence[str], commands: Sequence[str]) -> str:
    """The error for a line that does not begin with one of the commands."""
    name = arguments[0]
    if system_called(name):
        ways = f'"playground play {name}", "playground learn {name}" or "playground list {name}"'
        return f'"{name}" is a system, not a command; try {ways}'
    fact = f'unknown command "{brief(name)}"'
    if line := _line_for(name):
        return f"{fact}; try: {line}"
    if meanings := meanings_of(name):
        return meanings[0].advice(name)
    if meant := _mistyped(name, (*commands, "help", "version")):
        return fact + did_you_mean(meant)
    if advice := on_step(arguments):
        return f"{fact}; {advice}"
    return f"{fact}. {WAYS_TO_BEGIN}"


def _line_for(word: str) -> str:
    return next((f"playground {line}" for words, line in OTHER_TOOLS.items() if word.lower() in words.split()), "")


def _mistyped(word: str, known: Sequence[str]) -> str:
    """The known word with nearly these letters, or with just these in another order; empty if there is none."""
    word = brief(word).lower()
    swapped = [candidate for candidate in known if sorted(candidate) == sorted(word)]
    return next(iter(swapped or get_close_matches(word, known, cutoff=SIMILAR)), "")


def on_refusal(app: click.Group, arguments: Sequence[str], error: BadInput | click.ClickException) -> str:
    """A sentence that helps more than the error's own; usually empty."""
    if isinstance(error, click.NoSuchOption) and error.ctx:
        advice = _on_option(app, error.ctx.command, error.option_name, _value_after(error.option_name, arguments))
        return advice and f"unknown option {brief(error.option_name)}; {advice}"
    if isinstance(error, click.MissingParameter) and error.ctx:
        lines = example_of(error.ctx.command) or [f"{error.ctx.command_path} --help"]
        return f"{error.format_message()} Try: {', and then: '.join(lines)}"
    if not arguments or (name := arguments[0]) not in (*ALL, "list"):
        return ""
    words = _positional(app.commands[name], arguments[1:])
    if words == ["help"]:
        return f"for help, try: playground {name} --help"
    if name == "list" and words in (["lessons"], ["labs"], ["commands"], ["settings"]):
        return f"this command lists only scenarios; for {words[0]}, try: {_line_for(words[0])}"
    return misplaced(name, words)


def example_of(command: click.Command) -> list[str]:
    """The lines of the example with which a command's help begins; empty if it has none."""
    return re.findall(r"^ *(?:Example|and then): +(playground .*)", command.help or "", re.MULTILINE)


def _positional(command: click.Command, arguments: Sequence[str]) -> list[str]:
    """The words that are neither options nor their values."""
    context = click.Context(command, resilient_parsing=True)
    values, surplus, _ = command.make_parser(context).parse_args(list(arguments))
    words: list[str] = []
    for parameter in command.params:
        value = values.get(parameter.name or "")
        if isinstance(parameter, click.Argument) and isinstance(value, str | tuple):
            words += [value] if isinstance(value, str) else value
    return [*words, *surplus]


def _value_after(option: str, arguments: Sequence[str]) -> str:
    """The value in `--acks 1` or `--acks=1`; empty if there is none."""
    for word, following in zip(arguments, (*arguments[1:], ""), strict=True):
        if word.startswith(f"{option}="):
            return word.partition("=")[2]
        if word == option and not following.startswith("-"):
            return following
    return ""


def _on_option(app: click.Group, command: click.Command, option: str, value: str) -> str:
    """Empty for a typing mistake, for which Click has advice."""
    own = _options_of(command)
    name = option.lstrip("-")
    if command is app and name in ("v", "V"):
        return "try: playground --version"
    if command is app and name in app.commands:
        return f"try: playground {name}"
    if command.name == "run" and name in ("watch", "ui", "tui", "live", "interactive"):
        return 'to watch a run, use "playground play"'
    if name in ("f", "file", "script", "scenario") and command.name in FOR_SCENARIOS:
        return "pass the file or scenario as a positional argument"
    meant = [
        candidate for theirs, ours in OTHER_OPTIONS.items() if option in theirs.split() for candidate in ours.split()
    ]
    if offered := [candidate for candidate in meant if candidate in own]:
        return f"try {' or '.join(offered)}"
    if "--use" in own and (advice := _on_option_of_script(name, value)):
        return advice
    sisters = [name for name in app.list_commands(click.Context(app)) if option in _options_of(app.commands[name])]
    if sisters and len(name) > 1:
        return f"it is accepted only by {', '.join(sisters)}{did_you_mean(_mistyped(option, own))}"
    return ""


def _on_option_of_script(name: str, value: str) -> str:
    """Advice for an option that is really a cluster, a setting or a step."""
    if name in CLUSTERS:
        return f"try: --use {name}"
    if name in ("time", "duration", "for", "until"):
        return 'to extend the run, end the script with a step such as "wait 10s"'
    if system := system_called(value if name in ("system", "service", "services") else name):
        return "try: --set " + as_argument(f'services=["{system}"]')
    spec = named_cluster(FOR_SCRIPTS, "")
    ours = name.replace("-", "_")
    for key in (ours, f"network.{ours}", f"workload.{ours}"):
        if len(name) > 1 and (is_other_name_of_setting(spec, key) or is_setting(spec, key, value or "true")):
            return "try: --set " + as_argument(f"{key}={value or 'true'}")
    return on_step([name, value]) if value else ""


def _options_of(command: click.Command) -> list[str]:
    return [
        name for param in command.params if isinstance(param, click.Option) and not param.hidden for name in param.opts
    ]
