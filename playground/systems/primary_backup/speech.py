"""What a primary and its backups say. A heartbeat looks like any other update, so none counts as routine."""

from algorithms.primary_backup.messages import Acknowledgement, StateUpdate
from playground.system_api import Saying, Sayings
from playground.systems.replicated import REPLICATED

SAYINGS: Sayings = {
    **REPLICATED,
    StateUpdate: Saying("I lead epoch {epoch}. Store version {version}.", asks=True),
    Acknowledgement: Saying("I have version {version} of epoch {epoch}.", answers=True),
}
