"""Random faults, for every subject: a built-in system, a plug-in, a user's node or program, a served cluster.

    fault_kinds   the one table of faults: what each hits, and which commands begin and end it
    profiles      the records of weights and lengths that `--profile` names
    fitting       adapts a profile to what a script states, and to real timeouts
    subject       what is under test, what it is built to survive, and what can be aimed at
    drawing       what a seed draws before its faults begin: their kinds and rates, and the cluster
    picker        the random choices of a run: times, victims, amounts
    injector      begins and ends faults, within what the scenario permits
    timetable     the queue of the faults that have yet to end
    schedule      puts these together: `random_faults` is the way in
    tally         what a run has really injected

A profile names one of the schedules, which decide only when to strike and whom: `uniform`, `swarm`, `sequences`,
`rounds`, `programs` and `peers`. They yield plain commands with the names of nodes, so a recording replays alone.

Jepsen calls this part of a test its nemesis. Start with `profiles`, then read `injector`.
Nothing here imports a system.
"""

# mypy: implicit-reexport
lazy from .drawing import (
    AT_THE_BUDGET,
    CORE_TIMEOUTS,
    SwarmDraw,
    all_fixed,
    draw,
    draw_for_programs,
    kept_for_fairness,
    usual_duration,
)
lazy from .fault_kinds import BY_VERB, GROUPS, KINDS, LISTED, ending
lazy from .fitting import ALL_BUT_FAULTS, LONGEST_FAULT, TIMES, for_production, preserving_settings
lazy from .injector import ECHO, Lines, Outcome
lazy from .lease_pauses import LONGEST_LEASE, contended_leases
lazy from .nemesis import Nemesis
lazy from .observing import ObservingFaults
lazy from .picker import Names, minority_of
lazy from .profiles import (
    BLACKOUTS,
    CHOICES,
    CONSUMERS,
    DEPLOYMENTS,
    LEASES,
    OUTAGES,
    PEERS,
    PROFILES,
    PROGRAMS,
    RECOVERY,
    RESPONSES,
    RETRIES,
    ROUNDS,
    SINKS,
    SWARM,
    UNIFORM,
    Chaos,
    profile_of,
    with_profile,
)
lazy from .program_lives import Life, Lives, machine_on
lazy from .races import general_races
lazy from .schedule import random_faults, uniform_faults
lazy from .shapes import Shape, shape_of
lazy from .stage import GLANCE, MOMENT, ROUND_TRIP, STEP_TIMEOUT, Race, Sides, Stage
lazy from .steps import Awaited
lazy from .subject import failover_time, kinds_for, program_services, survived_kinds
lazy from .tally import countable, injected
lazy from .timeouts import LONGEST, MIN_RECOVERY_TIMEOUT, ClientTimeouts
