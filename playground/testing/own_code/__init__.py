"""The one path from a user's code to a verdict. `playground test` walks all of it, and other commands join it midway.

| step | module | answers |
| --- | --- | --- |
| recognise | `recognition` | Is it a class, a Maelstrom program, or plain programs? |
| rehearse | `rehearsal` | Which workload and which faults fit it? |
| search | `examination` | Does the fast search or a sweep of seeds find a failure? |
| verdict | `examination` | Is there enough evidence for a pass? `checks.decision` has the rule. |
| story | `report`, `saving` | What happened, and how can it be seen again? |

The steps share one budget of real time, and `io.deadline` breaks off whatever outlasts its part.

Start with `examination`. What is special to plain programs is in `testing.programs`. The fast search knows Maelstrom's
protocol, so it is in the package of that system.
"""
