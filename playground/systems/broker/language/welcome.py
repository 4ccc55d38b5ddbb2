"""Gives a new broker its share of the partitions, and takes them from one that is removed.

Kafka moves nothing by itself: an operator makes a plan (kafka-reassign-partitions.sh). This one moves as few replicas
as an even share needs, each from the broker that has the most. No move leaves a partition in fewer racks.
"""

from collections import Counter
from collections.abc import Collection, Mapping, Sequence

from msgspec.structs import replace

from algorithms.broker.commands import ReassignWhenReady
from algorithms.broker.image import Image
from algorithms.broker.metadata import PartitionRecord
from algorithms.broker.topics import INTERNAL, TopicPartition
from algorithms.machine import counted
from algorithms.zoning import Zoning, zone_in
from nodes.world import World
from playground.checks import queued_commands
from playground.language import write_command
from playground.model import Ask, Named
from playground.system_api import Farewell, Welcome
from playground.systems.broker import lookup
from playground.systems.broker.language.verbs import Reassign
from playground.text import they

WAIT = 5_000_000
"""How long a reassignment waits for the new broker to register (us)."""


def fair_share(
    partitions: Sequence[PartitionRecord], active: Sequence[str], node: str, racks: Zoning = ()
) -> dict[TopicPartition, tuple[str, ...]]:
    """The new replicas of the partitions that move to `node`. It also becomes the preferred leader of its share.

    A partition that is moving already is taken last, and keeps the replicas that it is gaining.
    """
    partitions = [replace(it, replicas=tuple(n for n in it.replicas if n not in it.removing)) for it in partitions]
    replicas = Counter(name for record in partitions for name in record.replicas)
    leaders = Counter(record.replicas[0] for record in partitions)
    brokers = len({*active, node, *(name for record in partitions for name in record.adding)})
    plan: dict[TopicPartition, tuple[str, ...]] = {}
    for number in range(max(1, replicas.total() // brokers)):
        free = (record for record in partitions if not (record.partition in plan or node in record.replicas))
        choices = [(record, donor) for record in free for donor in record.replicas if donor not in record.adding]
        choices = [(record, donor) for record, donor in choices if _keeps_racks(record.replicas, donor, node, racks)]
        if not choices:
            break
        leads = number < len(partitions) // brokers
        # A move ends only when all remaining replicas are in sync, so a broker that is down gives up its own first.
        record, donor = max(
            choices,
            key=lambda choice: (
                not choice[0].adding,
                all(name in active for name in choice[0].replicas if name != choice[1]),
                leaders[choice[0].replicas[0]] if leads else choice[0].replicas[0] != choice[1],
                replicas[choice[1]],
            ),
        )
        staying = tuple(name for name in record.replicas if name != donor)
        plan[record.partition] = (node, *staying) if leads else (*staying, node)
        replicas[donor] -= 1
        leaders[record.replicas[0]] -= leads
    return plan


def _keeps_racks(replicas: Sequence[str], old: str, new: str, racks: Zoning) -> bool:
    """Whether the replicas are in no fewer racks if `new` takes the place of `old`."""
    after = {zone_in(racks, new if name == old else name) for name in replicas}
    return len(after) >= len({zone_in(racks, name) for name in replicas})


def _racks(world: World, service: str) -> Zoning:
    return next((state.settings.racks for state in lookup.brokers(world, service).values()), ())


def _as_asked(world: World, service: str, image: Image) -> list[PartitionRecord]:
    """The partitions, with the moves that have been asked for and have not begun. A second plan would undo those."""
    asked = [question.command for question in queued_commands(world, service)]
    asked += [
        command for client in lookup.clients(world, service).values() for command in client.administration.commands
    ]
    targets = {command.partition: command.replicas for command in asked if isinstance(command, ReassignWhenReady)}
    return [_moving_to(record, targets[key]) if key in targets else record for key, record in image.partitions.items()]


def _moving_to(record: PartitionRecord, target: tuple[str, ...]) -> PartitionRecord:
    adding = tuple(name for name in target if name in record.adding or name not in record.replicas)
    return replace(record, replicas=target, adding=adding, removing=())


def welcome(world: World, service: str, node: str) -> Welcome:
    """Plan the reassignments that give the node its share."""
    image = lookup.newest_image(world, service)
    asked = _as_asked(world, service, image) if image is not None else []
    partitions = [record for record in asked if record.partition.topic not in INTERNAL]
    plan = fair_share(partitions, image.active_brokers(), node, _racks(world, service)) if image is not None else {}
    if not plan:
        return Welcome(f"{node} registers as a broker. No partition can move to it now, but new topics will use it.")
    asks = f"the playground asks to move {len(plan)} to {node}"
    sentence = f"Kafka does not move partitions to a new broker by itself, so {asks}."
    return Welcome(sentence, _commands(service, plan))


def farewell(world: World, service: str, node: str, removed: Collection[str]) -> Farewell | None:
    """The reassignments that leave the node without replicas. Each goes to the broker that has the fewest."""
    if (image := lookup.newest_image(world, service)) is None:
        return None
    targets = {
        record.partition: tuple(name for name in record.replicas if name not in record.removing)
        for record in _as_asked(world, service, image)
    }
    held = {partition: replicas for partition, replicas in targets.items() if node in replicas}
    load = Counter(name for replicas in targets.values() for name in replicas)
    staying = [name for name in image.active_brokers() if name not in removed and world.node(name).up]
    plan: dict[TopicPartition, tuple[str, ...]] = {}
    for partition, replicas in held.items():
        free = [name for name in staying if name not in replicas]
        apart = [name for name in free if _keeps_racks(replicas, node, name, _racks(world, service))]
        if heir := min(apart or free, key=load.__getitem__, default=""):
            plan[partition] = tuple(heir if name == node else name for name in replicas)
            load[heir] += 1
    remains = _still_held(node, len(held), len(plan))
    return Farewell(_commands(service, plan), remains, fixed_role=_as_controller(world, service, node, removed))


def _still_held(node: str, held: int, movable: int) -> str:
    """A clause on the partitions that a removed broker keeps. Some are `movable` if a broker has become free since."""
    if not held:
        return ""
    keeps = f"{node} was removed but still hosts {counted(held, 'partition')}"
    if movable:
        return f'{keeps}; another "remove node {node}" would move {movable:,}'
    return f"{keeps}, which cannot be reassigned to any other broker"


def _as_controller(world: World, service: str, node: str, removed: Collection[str]) -> str:
    """The voters of the metadata quorum are fixed, as with Kafka's controller.quorum.voters."""
    state = next(iter(lookup.brokers(world, service).values()))
    voters = state.settings.voters(state.nodes)
    if node not in voters:
        return ""
    gone = [name for name in voters if name in removed]
    who = they(gone, "was removed but is still a controller", "were removed but are still controllers")
    return f"{who}; the controller quorum requires {len(voters) // 2 + 1} of {len(voters)} voters"


def _commands(service: str, plan: Mapping[TopicPartition, tuple[str, ...]]) -> tuple[str, ...]:
    """Write the plan as commands. Like Kafka's tool, they set no throttle, which would also slow the user's moves."""
    moves = (Reassign(partition, tuple(map(Named, replicas)), wait=WAIT) for partition, replicas in plan.items())
    return tuple(write_command(Ask(move, None, service)) for move in moves)
