"""What has happened in a run and what comes next, in words for people.

Start with `monitor`, which observes a run. It combines each service's state with what its clients get, and collects the
sentences of the services' narrators and of the faults. `outcome` sums up the latest `episode`. Nothing here draws, or
imports a system.
"""
