"""What has happened in a run and what comes next, in words for people.

Start with `monitor`, which observes a run. It collects the sentences of the services' narrators and of the faults.
`service_monitor` combines each service's state with what its clients get, and `outcome` sums up the latest `episode`.
Nothing here draws, or imports a system.
"""
