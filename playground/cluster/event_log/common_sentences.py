"""The sentences of events that belong to no system: commands, crashes, lost messages, refusals and gateways."""

import re

from algorithms.machine import Rule, Words
from nodes.disk import WRITE_FAILED
from nodes.losses import BY_CHANCE, DROPPED, IS_CUT, IS_DOWN, NO_SERVICE, NO_TARGET, WENT_DOWN
from playground.model import Chapter

UNCITED = Rule("", "")

COMMAND = UNCITED.worded("The operator runs `{command}`.")
REQUEST = UNCITED.worded("The operator asks client {client} to send `{command}` to the {service} service.")
CRASHED = UNCITED.worded("@ crash[es]: {failure}.")
DISK_FAILED = UNCITED.worded("@ crash[es]: a write to disk has failed.")
BOOTED = UNCITED.worded("@ come[s] back up (boot number {number} in this run).")
AS_SAVED = UNCITED.worded("{sentence}")
"""An event from a saved run, whose file has the finished sentence but not its values."""

_REQUEST = re.compile(r"(?P<service>\S+): (?P<command>.*) on (?P<client>c\d+)")


def crash_words(reason: str) -> Words:
    """Describe a crash. The reason for a failed write names an effect's class, which tells people nothing."""
    return DISK_FAILED.words() if reason.startswith(WRITE_FAILED) else CRASHED.words(failure=reason)


def command_words(command: str) -> Words:
    """For a command as it is recorded. A request names its service and its simulated client there."""
    request = _REQUEST.fullmatch(command)
    return REQUEST.words(**request.groupdict()) if request else COMMAND.words(command=command)


# ---------------------------------------------------------------- lost messages

_MESSAGE = "The {message} message[|s] from @ to {target} [is|are]"
LOST = UNCITED.worded(_MESSAGE + " lost: {failure}.")
LOST_BECAUSE = {
    BY_CHANCE: UNCITED.worded(_MESSAGE + " lost to random packet loss."),
    DROPPED: UNCITED.worded(_MESSAGE + " dropped at the operator's command."),
    IS_DOWN: UNCITED.worded(_MESSAGE + " lost: {target} is down."),
    NO_SERVICE: UNCITED.worded(_MESSAGE + " lost: {target} does not run this service."),
    NO_TARGET: UNCITED.worded(_MESSAGE + " lost: {target} does not exist."),
    WENT_DOWN: UNCITED.worded(_MESSAGE + " lost: {target} went down before handling [it|them]."),
}
"""The sentence for each reason in `Lost`. The other reasons complete `LOST`."""

LOSSES = Chapter("lost messages", (LOST, *LOST_BECAUSE.values()), examples={"message": "Prepare", "failure": IS_CUT})

# ---------------------------------------------------------------- requests that do not succeed

REFUSED = UNCITED.worded("The request[|s] from @ [is|are] refused: {failure}.")
UNKNOWN = UNCITED.worded("@ cannot tell whether [its request|their requests] took effect: {failure}.")
CLEARER = {"timed out": "the request timed out", "no healthy worker": "no worker is healthy"}
"""The wording of those reasons in an outcome that are not a clause."""

REFUSALS = Chapter("requests that do not succeed", (REFUSED, UNKNOWN), of_clients=(REFUSED, UNKNOWN))

# ---------------------------------------------------------------- gateways

INJECTED_ERROR = UNCITED.worded(
    'Gateway[|s] @ answer[s] a {request} request from the client "{client}" with the injected error {error}.'
)
CLOSED = UNCITED.worded("Gateway[|s] @ close[s] client connection {number}: {failure}.")
DELAYED_REPLY = UNCITED.worded('Gateway[|s] @ delay[s] a reply to the client "{client}" by {time}.')
CUT_REPLY = UNCITED.worded('Gateway[|s] @ send[s] only part of a reply to the client "{client}".')
RESET = UNCITED.worded('Gateway[|s] @ reset[s] connection {number}, which belongs to the client "{client}".')

_OF_GATEWAYS = (INJECTED_ERROR, CLOSED, DELAYED_REPLY, CUT_REPLY, RESET)
GATEWAYS = Chapter(
    "real clients under `playground serve`",
    _OF_GATEWAYS,
    "Real Kafka, ZooKeeper and Redis clients reach the cluster through a gateway. The cluster sees the gateway as "
    "one more client, here c5. Commands can make the gateway disturb the real clients' connections. In these "
    'examples, the real client is called "app".',
    {"client": "app", "request": "Produce", "error": "NOT_LEADER_OR_FOLLOWER", "time": "2s"},
    of_clients=_OF_GATEWAYS,
)
