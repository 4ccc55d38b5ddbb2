"""Servers that people write themselves, as a Python class or as a program in any language, and what checks them.

Start with `server`, the machine that stands in the world for a user's code, which `guests` runs. `client` makes the
requests of `workloads`, `checks` examines the results, and `system` joins the parts. `search` finds bugs without the
simulator's timing, and `rules` has what users state themselves. Nothing here knows which algorithm a user has written.
"""

# mypy: implicit-reexport
lazy from . import hosting
lazy from .consistency import CONSISTENCY
lazy from .dry_run import DryRun, mentions
lazy from .evidence import ELECTED
lazy from .guests.access import files_of
lazy from .options import read_changes
lazy from .portrait import REQUESTS, LogTail, Portrait, portrait_of
lazy from .recognition import class_in, is_python_file, recognise, without_comments
lazy from .rules.declared import ASSERTIONS, Declared, declared_in
lazy from .rules.referee import Referee
lazy from .rules.results import seen_by
lazy from .rules.rulebook import Rulebook
lazy from .search.following import Schedule
lazy from .search.searching import follow
lazy from .search.values import Writer, changes
lazy from .server import NO_CRASH, PROTOCOL, Server, ServerView
lazy from .settings import SERVICES_NODE
lazy from .specs import hosted, settings_of
lazy from .speech import is_heartbeat
lazy from .state import election_timer, own_timers, portrait_of_server, title_of
lazy from .system import SYSTEM
