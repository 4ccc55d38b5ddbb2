"""What the brokers' messages say.

`data` has producing and fetching, `groups` the coordinators of groups and transactions, and `cluster` the controller
and connections. Start with `exchange`, which has what all requests and responses share.
"""

from playground.system_api import Sayings
from playground.systems.broker.narration.messages.cluster import CLUSTER, QUORUM
from playground.systems.broker.narration.messages.data import DATA
from playground.systems.broker.narration.messages.groups import GROUPS, TRANSACTIONS

SAYINGS: Sayings = {**QUORUM, **CLUSTER, **DATA, **GROUPS, **TRANSACTIONS}
