"""The interface that every system implements, whether it is built in or a plug-in.

`system` has `System` and exports its parts, which are defined in `machines`, `requests`, `inspection`, `checking`,
`faults` and `showing`. `adapter` describes a protocol for real clients, and `speech` formats messages. `registry` finds
systems by name, and `planted_bugs` breaks one rule of an algorithm on purpose.

Start with `system`. The built-in systems import this package, and plug-ins import `playground.plugin` instead.
"""
