"""The record of a run's incidents: what was down or degraded, because of which faults, and which requests it failed.

Reports, the dashboard and comparisons read this record, and have no rules of their own for these questions. It does not
depend on how a script divides a run into steps, so a command without effect changes nothing in it.

    record          the values: an `Incident`, and the `Incidents` of one service
    building        makes the record from a service's `Experience` and the run's fault spans
    fault_index     finds the faults on which a cause depends
    attribution     weighs those faults over the course of an outage
    degradations    groups the requests that failed or were slow outside all outages
    latency         finds the times in which successful requests took clearly longer than usual
    ranking         the one order of severity
    group_record    the values for consumer groups: interruptions, lag, stalled commits, skipped and repeated records

The intervals and their causes come from playground/record/explain. Start with `record`, and then read `building`.
"""
