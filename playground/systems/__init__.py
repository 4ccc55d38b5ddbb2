"""The built-in systems, each in a package of its own; `playground.system_api.registry` finds them by name.

A package has what scripts and reports need of an algorithm: its settings, requests, questions, checks, faults and
wording. Start with `system.py` of `primary_backup`, the smallest. Systems do not import each other. What several need
is in `replicated` (logs), `store` (keys and values) and `servers` (shutting down). The hosts of users' code and the
wire protocols are in `playground.usercode` and `playground.protocols`. Nothing here knows the screen.

A new built-in system has the parts of a plug-in (`docs/guide/plug-ins.md`). To add one:

1. Write a package under `algorithms`; `algorithms/primary_backup` is the smallest. For a replicated log, extend
   `Server` and `LogMachine` of `algorithms/replicated/server.py`. A machine can contain another
   (`algorithms/embedding.py`), as each broker contains a Raft server. Messages can be lost, repeated and reordered.
   Only the production cluster has TCP: see `algorithms/connections.py` and `Production.channel_of`. A protocol
   that needs ordered delivery in every cluster, as Zab does, keeps its own `algorithms/channels`.
2. Create its package here, with the entries below. `SYSTEM` needs `System.machines`, a one-line `System.guarantee`, and
   a `Messaging.log` with a chapter of the system's name. Its checks export `GUARANTEES`. Give a setting with an unusual
   range to `Machines.ranges` or `Machines.client_ranges`; a test tries both ends.
3. Write a short scenario, `NAME-random-chaos` and a lesson. Add the short one to `QUICK` in
   `tests/playground/runner/test_built_in_scenarios.py`.
4. In `playground/model/catalogue.py`, add the name to `BUILT_IN`, and that scenario and lesson to
   `INTRODUCTIONS`. A system with `language/forms.py` also joins `LANGUAGE_PACKAGES`.
5. Add a row to `HEADINGS` in `tui/systems/registry.py`. For a picture of its own, create `tui/systems/NAME`, whose
   `display.py` exports `DISPLAY`.
6. Add the new packages to the import contracts in `.importlinter`, and to the first table of
   `docs/contributing/architecture.md`. Tests name any that are missing.
7. Add a section to `docs/systems/other-systems.md`: what is implemented, what is left out, and each setting that turns
   a rule off, with the scenario that then fails. Differences from a real product go into `docs/reference/compared.md`.
   Run `make tables`.

| entry | holds |
| --- | --- |
| `system.py` | its parts; `settings.py`, `limits.py` and `workload.py` beside it if they are long |
| `production.py`, `real_setting_names.py` | the defaults and setting names of the real system, if it imitates one |
| `state.py` | what a service looks like now, and when it counts as settled |
| `narration/` | its wording; `docs/contributing/architecture.md` says which file feeds which part of the screen |
| `story.py`, `speech.py`, `following.py`, `report.py` | the wording of a small system, which has no such folder |
| `dashboard_defaults.py` | its settings and workload in the cluster that the dashboard opens |
| `safer_settings.py` | the smallest change with which it survives each single fault, which reports advise |
| `lookup.py` | functions that find its machines in a world; checks use these, never the state |
| `practice/` or `practice.py` | its questions for `playground practice`, if `PRACTICE` in the catalogue names it |
| `typed_client.py` | its client for tests, as in `cluster.raft`; `playground/__init__.py` declares the attribute |
| `language/`, `checks/`, `faults/` | commands and questions; checkers, models and planted bugs; faults and races |
"""

# mypy: implicit-reexport
lazy from . import broker, keeper, raft, replicated, ring, servers, synod
