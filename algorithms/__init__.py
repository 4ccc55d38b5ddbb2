"""Pure state machines, one package for each algorithm. Each can be read beside its paper.

Start with `machine`: events come in, and effects go out. Then read `synod`, which is single-decree Paxos, or `raft`.
`replicated` has what Raft and Multi-Paxos share, and `kv` is the store that they replicate.

Nothing here has a clock, random numbers, logging or I/O, or knows the simulator.
"""

from cluster_playground import prepare_imports

prepare_imports()
