"""The one path from a user's code to a verdict. `playground test` walks all of it, and other commands join it midway.

| step | modules | result |
| --- | --- | --- |
| options | `options` | `Options`: what the user has said, and the `Limits` that follow from it |
| sources | `sources` | the kind of code, and what its syntax tree shows |
| observations | `observations` | what a dry run, without faults, has shown |
| plan | `plan`, `node_plan` | `Plan`: each choice with its reason and its flag, made by a pure function |
| earlier failure | `memory`, `recipe`, `retrial` | `Retrial`: whether the last failure still occurs |
| search | `search`, `sweep` | `Examination`: a schedule search, then full simulations, and their decision |
| report | `report`, `coverage`, `run_report`, `node_timeline` | lines, JSON and JUnit |

Start with `preparation`, which takes the first four steps and returns an `Experiment`. Plain programs have their own
observations and rules for a plan, in `programs`. Whichever search finds a bug, the result is the one record in
`failure`, which `saving` writes and `debugger` stops in. `failed_run` replays and shrinks a full simulation, and
`severity` says whether to look for a worse one. Before a fault is blamed, the code is tried `without_faults`.
`real_time` and `final_reads` make the runs that only some nodes need.

The steps share one budget of real time, and `io.deadline` breaks off whatever outlasts its part. A loop that the
search takes for endless gets a `second_look` outside that budget. If no run ends in time, `slowness` says why.

A node in another language is tested in real time. Four runs go at once, because they mostly wait. Each server gets up
to three clients, so that requests overlap.
"""

# mypy: implicit-reexport
lazy from . import report
lazy from .debugger import debug
lazy from .failure import Failure
lazy from .memory import Memory
lazy from .options import EFFORT_OPTIONS, REPORT_OPTIONS, Limits, Options, limits_of
lazy from .preparation import Experiment, prepare, prepare_scenario
lazy from .programs.command_lines import stem_of
lazy from .programs.setup import PROMISES, is_command, setup_of
lazy from .recipe import flags_of, is_a_failure_file, recipe_in, version_of
lazy from .retrial import Retrial
lazy from .run_report import Row
lazy from .saving import how_to_look, saved, written
lazy from .search import Examination
lazy from .second_look import is_only_slow
lazy from .slowness import SlowDryRun, profile_slow_run
lazy from .sources import IN_WORDS, Kind, kind_of
lazy from .sweep import NEVER_TRUE
