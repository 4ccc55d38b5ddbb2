"""The values that all other packages share: what a cluster consists of, and what can be done to it.

    spec          a cluster's nodes, services, network and disks
    workload      the requests that clients generate, scaled by the `load`, with their `application_retries`
    values        commands; `requests`, `sockets` and `wire` have those of simulated and real clients
    steps         the steps of a script, each on a `line`, and the `conditions` that they wait for
    forms         the syntax and help of commands, selectors and questions
    metrics       the declaration of each metric
    log_line      a line of the event log, whose rules are grouped into a `chapter`
    catalogue     the names of the systems, and where their code is
    untrusted     the limits on a script from a stranger

Start with `spec`, and then read `values`. Nothing here runs a cluster.
"""
