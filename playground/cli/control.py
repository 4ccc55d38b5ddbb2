"""The commands `playground do` and `playground ask`, which call the control API of a served cluster."""

from __future__ import annotations

import json

import click

from playground.io.errors import BadInput
from playground.io.terminal import say, say_json, tell

which_cluster = click.option(
    "--control", metavar="URL|PORT", help="The cluster's control API. By default $PLAYGROUND_CONTROL, or the only one."
)
as_json = click.option("--json", "as_json", is_flag=True, help="Print the reply of the control API.")


@click.command()
@click.argument("commands", nargs=-1, required=True, metavar="COMMAND...")
@which_cluster
@as_json
def do(commands: tuple[str, ...], control: str | None, as_json: bool) -> int:
    """Send commands such as "kill n1" to a running `serve`.

    Put each command in quotes. Exit code 2 if one is mistyped or impossible, 1 if a client's request does not succeed.
    """
    from playground.extras.serving.running import call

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


@click.command()
@click.argument("question", required=False)
@click.option("--within", metavar="TIME", help='Wait until it is true, for this long at most, such as "10s".')
@click.option("--verdict", is_flag=True, help="Instead of a question: whether all checks have passed so far.")
@which_cluster
@as_json
def ask(question: str | None, within: str | None, verdict: bool, control: str | None, as_json: bool) -> int:
    """Query a running `serve`, or wait until a condition is true.

    A question is written like "up(n1)" or "leader(raft)". Exit code 1 if the answer is false or empty, if the wait
    times out, or if the verdict is not "pass".
    """
    from playground.extras.serving.running import call

    if verdict == (question is not None) or (verdict and within is not None):
        raise BadInput('ask takes a question such as "up(n1)", or else --verdict alone')
    if question is None:
        report = call(control, "/verdict")
        failed = [f"{each['name']}: {each['detail']}" for each in report["checks"] if each["verdict"] != "pass"]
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
