"""The simulated world that machines run in: agenda, network, disks, clocks and faults, and its Trio host.

Start with `world`, which takes the next item from the `agenda` and gives a machine its turn. `environment` carries out
the effects of that turn, and reports them as the values in `observation`. `injection` applies the `faults`. In
production, messages travel over `tcp`.

The same world, seed and interventions give the same history. Only `host` knows Trio.
"""

from importlib.machinery import EXTENSION_SUFFIXES
from importlib.util import find_spec

from cluster_playground import prepare_imports

prepare_imports()


def is_compiled() -> bool:
    """Whether this is the build of `make fast`, in which the world is an extension module."""
    spec = find_spec("nodes.world")
    return spec is not None and str(spec.origin).endswith(tuple(EXTENSION_SUFFIXES))
