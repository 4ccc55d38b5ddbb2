"""Single-decree Paxos as a system of the playground: its commands, questions, checks and report.

Start with `system`, which builds the machines of `algorithms.synod` and names the other parts. `state` and `story` say
what a person sees, and `report` what was chosen at what cost. Nothing here knows Multi-Paxos or the screen.
"""

# mypy: implicit-reexport
lazy from .state import SynodState
lazy from .story import SynodLog
