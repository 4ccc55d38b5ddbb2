"""The observations and the plan for plain programs: clients of a service, or a cluster of their own.

`setup` describes the simulation that runs them. `arrangement` finds one in which they work, by playing a `dry_run`,
whose result is the value in `observations`. `plan` and `peers` decide from that value what to check, and run nothing.
`patterns` and `elections` find the lines of the `transcript` that speak of records, jobs and leaders. `work`
takes the former for proof of work, unless they show `rejections`. `streaks` notices messages that never pause.
`topics` chooses where the input goes. `command_lines` finds the script of each program, and names its node.

How a program runs inside a simulation is not here, but in `playground.usercode.hosts.program`.
"""
