"""The commands `playground do` and `playground ask`, which call the control API of a served cluster."""

import json

import click

from playground.cli.sections import Sectioned
from playground.io import BadInput, say, say_json, tell

which_cluster = click.option(
    "--control",
    metavar="URL|PORT",
    help="Address of the cluster's control API (default: $PLAYGROUND_CONTROL, or the running cluster if there is "
    "only one).",
)
as_json = click.option("--json", "as_json", is_flag=True, help="Print the control API's JSON response.")


@click.command(cls=Sectioned)
@click.argument("commands", nargs=-1, required=True, metavar="COMMAND...")
@which_cluster
@as_json
def do(commands: tuple[str, ...], control: str | None, as_json: bool) -> int:
    """Send commands such as "kill n1" to `playground serve`.

    Enclose each command in quotes.

    Exit codes: 0 on success, 1 if a client request does not succeed, 2 if a command is invalid or cannot be executed.
    """
    from playground.serve import call

    for command in commands:
        reply = call(control, "/do", {"command": command})
        outcome = reply.get("outcome", "ok")
        if as_json:
            say_json(json.dumps(reply))
        elif "reason" in reply:
            say(f"{reply['text']}: {outcome}, {reply['reason']}")
        else:
            say(reply["text"] + ("" if reply.get("value") is None else f": {json.dumps(reply['value'])}"))
        if outcome != "ok":
            return 1
    return 0


@click.command(cls=Sectioned)
@click.argument("question", required=False)
@click.option("--within", metavar="TIME", help="Wait up to TIME, such as 10s, for the condition to become true.")
@click.option(
    "--verdict", is_flag=True, help="Report whether all checks have passed so far. Cannot be combined with QUESTION."
)
@which_cluster
@as_json
def ask(question: str | None, within: str | None, verdict: bool, control: str | None, as_json: bool) -> int:
    """Query `playground serve`, or wait until a condition is true.

    QUESTION is a query such as "up(n1)" or "leader(raft)". Exits with code 1 if the result is false or empty, the wait
    times out, or the verdict is not "pass".
    """
    from playground.serve import call

    if verdict == (question is not None) or (verdict and within is not None):
        raise BadInput('ask requires either a query such as "up(n1)", or --verdict without --within')
    if question is None:
        report = call(control, "/verdict")
        failed = [f"{check['name']}: {check['detail']}" for check in report["checks"] if check["verdict"] != "pass"]
        for line in () if as_json else (report["verdict"], *failed):
            say(line)
        if as_json:
            say_json(json.dumps(report))
        return int(report["verdict"] != "pass")
    try:
        if within is None:
            reply = call(control, "/ask", {"question": question})
        else:
            reply = call(control, "/wait", {"condition": question, "within": within})
    except TimeoutError as late:
        tell(f"playground: {late}")
        return 1
    if as_json:
        say_json(json.dumps(reply))
    else:
        say(reply["text"])
    return int(reply["value"] is False or reply["value"] in (None, []))
