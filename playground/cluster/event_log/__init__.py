"""The event log of a run: what the machines decided and why, and what was done to the cluster.

Start with `log`, an observer that makes a line of each note, fault and loss. `sentences` words a line for people, and
`lines` prints it as text or JSON. A system says which of its notes matter in a subclass of `ServiceNotes`, from
`playground.system_api.service_log`. `mentions` lists the nodes that a note is about.

The log only observes, and knows neither the screen nor a system.
"""
