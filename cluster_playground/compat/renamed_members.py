"""The attributes, methods and fields that a class had in a release under another name, and what keeps them working.

`aliases` adds the old names to a class when its module is imported, so neither its source nor a type checker has them.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import cached_property
from operator import attrgetter
from types import ModuleType
from typing import Any

from cluster_playground.keywords import old_keywords

MEMBERS = {
    "algorithms.broker.client.commits:Commits": "last_one=commit_before_leaving",
    "algorithms.broker.replica:Fetcher": "patience=timeout",
    "algorithms.keeper.state:State": "reign=leadership",
    "algorithms.keeper.zab.messages:Durable": "reign=leadership",
    "algorithms.keeper.zab.state:State": "reigns=leaderships",
    "algorithms.paxos.state:Preparation": "patience=timeout",
    "algorithms.paxos.state:State": "patience=timeout",
    "algorithms.primary_backup.machine:PrimaryBackupMachine": "patience=takeover_delay",
    "algorithms.replicated.client_request:Request": "answered_by=record_response",
    "algorithms.ring.cassandra:CassandraState": "removal=edition",
    "nodes.agenda:Agenda": "ticket=reserve_ticket _latest=_last_arrivals _rng=_rngs",
    "nodes.environment:Environment": "ends_remnants=replans_lifted_faults",
    "nodes.faults:When": "deed=trigger",
    "nodes.network:Link": (
        "met_at=last_exposed_at passes=plain_arrival_time undelivered=undelivered_probability empty=forget_packets "
        "mend=clear_faults"
    ),
    "nodes.world:World": "taken=received_message_number",
    "playground.checks.models.catalogue:Model": "judge=check",
    "playground.checks.transactions.analysis:Analysis": "ruling=result",
    "playground.cli.handlers.check:FileVerdict": "rulings=results",
    "playground.debug.causes.graph:Point": "deeds=actions",
    "playground.debug.causes.harm:Measured": "patience=slow_threshold",
    "playground.debug.travel.differences:RunFigures": "shortfalls=step_warnings",
    "playground.extras.hosts.maelstrom.guests.program:Command": "patience=timeout",
    "playground.extras.hosts.maelstrom.guests.sandbox:Sandbox": "patience=timeout",
    "playground.extras.hosts.maelstrom.search.clients:Request": "is_impatient=may_give_up",
    "playground.extras.hosts.program.checks.checker:PromiseChecker": "patience=recovery_timeout",
    "playground.extras.hosts.trio_program.machine:Launch": "patience=timeout",
    "playground.extras.own_code.failed_run:FailedRun": "happenings=events",
    "playground.extras.own_code.programs.setup:Setup": "states_more=has_stated_property in_words=describe",
    "playground.extras.own_code.programs.trace:Trace": "happenings=events",
    "playground.extras.own_code.search:Examination": "data_that_held=verified_data_properties",
    "playground.extras.serving.server:Server": "judge=run_checks",
    "playground.figures.experience:Experience": "patience=slow_threshold",
    "playground.figures.measure.diagnosis:Diagnosis": "stoppages=unavailabilities",
    "playground.figures.measure.full_outages:FullOutages": "patience=slow_threshold",
    "playground.figures.measure.history:Quality": "TROUBLED=SLOW",
    "playground.figures.measure.server_watch:ServerWatch": (
        "witness=context stoppages=unavailabilities look=refresh_diagnosis"
    ),
    "playground.figures.measure.service_context:ServiceContext": "patience=slow_threshold",
    "playground.figures.measure.summary:OutageLog": "witness=context",
    "playground.figures.meter:ServiceMeter": (
        "patience=slow_threshold stoppages=unavailabilities further_stoppages=further_unavailabilities "
        "lengthy=open_non_plain behind_by=consumer_delay"
    ),
    "playground.io.fresh.inside:ChildLine": "patience=cpu_time_limit",
    "playground.io.fresh.inside:Order": "patience=cpu_time_limit",
    "playground.runs.chaos.choices:Choices": "dice=rng",
    "playground.runs.chaos.subject:ExtraRequests": "deeds=actions",
    "playground.runs.chaos.timeouts:ClientTimeouts": "MOST_PATIENCE=MAX_RECOVERY_TIMEOUT patience=recovery_timeout",
    "playground.runs.narration.story.outcome:Outcome": "needs_help=is_unwell",
    "playground.runs.playing.run:CheckedService": "judges=checkers",
    "playground.runs.reports.incident:Reaction": "stoppages=unavailabilities",
    "playground.runs.reports.on_screen.conclusion:Conclusion": "headline=sentence",
    "playground.runs.scenarios.scenario:Scenario": "climate=swarm_draw storm=fault_schedule under=drawn_for_seed",
    "playground.runs.steps.script:Script": (
        "storm=schedule add_storm=add_schedule judged=checked_claims miss=fail_unfired_triggers"
    ),
    "playground.runs.steps.state:ScriptState": "shortfalls=step_warnings",
    "playground.search.each_fault.effects:Effect": "stoppages=unavailabilities",
    "playground.session.language.resolve:Resolution": "dice=rng",
    "playground.session.language.steps:After": "deeds=actions",
    "playground.session.language.steps:At": "deeds=actions",
    "playground.session.language.steps:Changes": "deeds=actions",
    "playground.session.language.steps:Every": "deeds=actions",
    "playground.session.language.steps:Now": "deeds=actions",
    "playground.session.language.values:Ask": "wish=request",
    "playground.session.language.values:OnPoint": "deed=trigger",
    "playground.session.planted_bugs.catalogue:PlantedBug": "storm=chaos_scenario",
    "playground.session.planted_bugs.mutation:Collection": "storm=chaos_scenario",
    "playground.session.requests:Answers": "look=copy_outcomes_from unknown_places=unknown_outcome_indexes",
    "playground.status.elections:ElectionState": (
        "shortage=missing_quorum lack_of_room=full_disk_clause favourite=leading_candidate"
    ),
    "playground.status.servers:Servers": "way_back=recovery_commands short_cuts=cut_links_headline",
    "playground.status.state:Past": "patience=slow_threshold",
    "playground.status.state:ServiceState": "stoppages=unavailabilities stoppage_of=unavailability_of",
    "playground.status.timeline:Timeline": "patience=slow_threshold",
    "playground.systems.broker.checks.seeks:Seeks": "sought=record_seek",
    "playground.systems.broker.faults.kinds:BrokerFaults": "deeds=actions",
    "playground.systems.broker.faults.sequences:FaultsWithSequences": "deeds=actions",
    "playground.systems.broker.narration.ledger:BrokerLedger": "doubled=count_duplicates",
    "playground.systems.broker.narration.record_copies:Copies": "look_at_disks=update_from_disks",
    "playground.systems.broker.narration.record_readers:Readers": "hindrance=why_blocked",
    "playground.systems.broker.state.brokers:Brokers": "wait=describe_session_timer",
    "playground.systems.broker.state.groups:GroupState": (
        "hindrance=why_blocked is_telling=is_sending_assignments called=display_name"
    ),
    "playground.systems.keeper.faults.kinds:KeeperFaults": "deeds=actions",
    "playground.systems.replicated.faults:LogFaults": "deeds=actions",
    "playground.systems.ring.checks.ledger:Ledger": "asked=record_request ended=complete_request",
    "playground.systems.ring.checks.monotonic:MonotonicReads": "came_back=check_read",
    "playground.systems.ring.checks.movement:LeastMoved": (
        "asks=on_range_comparison ends=on_process_ended forgot=on_data_lost"
    ),
    "playground.systems.ring.checks.quorums:Quorums": (
        "answered=on_replica_response behind=responders_for told=on_response_sent"
    ),
    "playground.systems.ring.checks.reads:Reads": "came_back=check_read",
    "playground.systems.ring.checks.replicas:Convergence": "all_is_well=start_time_limit something_is_wrong=suspend",
    "playground.systems.ring.faults.kinds:RingFaults": "deeds=actions",
    "playground.systems.ring.state:RingState": (
        "shortage=missing_quorum owed=deliverable_hints is_estranged=sides_consider_each_other_dead"
    ),
    "playground.teaching.lessons.player:LessonPlayer": (
        "has_strayed=is_in_free_play is_stuck=has_open_goal changes=broken_claims"
    ),
    "playground.testing.trial:CheckedCluster": "is_stormy=in_chaos outlast_storm=outlast_chaos",
    "tui.capture.log:ScreenLog": "happenings=log_excerpt",
    "tui.control.background:Background": "patience=max_blocking_time",
    "tui.control.playback:Playback": "go_or_stand=update_frame_timer",
    "tui.control.selection:Selection": "able=service_for_action look_at=select_service",
    "tui.dashboard.board:Board": "film=take_live_picture",
    "tui.dashboard.picture:Picture": "called=display_name",
    "tui.dashboard.picture:Viewpoint": "costed=cost_table_services",
    "tui.dashboard.tour:Tour": "way_on=next_key_prompt look=advance_on_result subject=node_to_select",
    "tui.drawing.glyphs:Glyphs": "otherwise=format_failure_counts",
    "tui.live.lesson:LessonRun": "look_at_walk=discard_finished_walk relax=restore_pace",
    "tui.live.live:LiveRun": (
        "judges=watchers patience=max_blocking_time keep=save_keyframe is_lively=needs_every_frame "
        "note_branch=update_branch standing=is_time_stopped clock=runner.clock pump=runner.pump "
        "is_keeping=keyframe_saver.is_saving is_saving_keyframe=keyframe_saver.is_saving "
        "put_off_keyframes=keyframe_saver.postpone allows_slow_motion=pacing.allows_slow_motion "
        "real_speed=pacing.real_speed waiting=pacing.is_waiting awaited=requests.awaited "
        "panel_requests=requests.from_panel answers=requests.pop_completed "
        "pop_completed_requests=requests.pop_completed"
    ),
    "tui.live.served:ServedRun": "patience=max_blocking_time",
    "tui.screens.comparison:Side": "glimpse=frame_at",
    "tui.screens.lesson_typing:CommandTyping": "patience=max_blocking_time",
    "tui.systems.ring.spread:Spread": "is_named=has_few_keys",
    "tui.views.dashboard:DashboardView": (
        "past=camera.past wanted=tile_choice.wanted action_choose_tiles=tile_choice.action_choose_tiles "
        "widgets=arrangement.widgets zoom=navigation.zoom zoom_subject=navigation.zoom_subject "
        "action_zoom=navigation.action_zoom action_out=navigation.action_out "
        "action_overview=navigation.action_overview action_events=navigation.action_events "
        "action_filter=navigation.action_filter on_filter_line_narrowed=navigation.on_filter_line_narrowed "
        "action_next_pane=navigation.action_next_pane action_previous_pane=navigation.action_previous_pane "
        "action_select_next=keys.action_select_next action_select_previous=keys.action_select_previous "
        "action_back=keys.action_back action_forth=keys.action_forth action_next_item=keys.action_next_item "
        "on_part_clicked=mouse.on_part_clicked on_part_scrolled=mouse.on_part_scrolled"
    ),
    "tui.views.lesson:LessonView": "later=slides_left",
}
"""By today's module and class: each `old=new`, or `old=part.new` for a member that has moved into a part."""
OVERRIDABLE = (
    "ElectionState.missing_quorum",
    "RingState.missing_quorum",
    "ServiceState.unavailabilities",
    "ServiceState.unavailability_of",
)
"""The renamed methods that a plug-in may override under either name."""


def new_names(pairs: str) -> dict[str, str]:
    """An entry of `MEMBERS`, as the new name by the old one."""
    return dict(pair.split("=") for pair in pairs.split())


def add_old_members(module: ModuleType, classes: Mapping[str, str]) -> None:
    """Give the classes of a module their old names. `classes` has the entries of `MEMBERS` by the class's name."""
    for name, pairs in classes.items():
        kind = getattr(module, name)
        names = new_names(pairs)
        for old, new in names.items():
            if f"{name}.{new}" in OVERRIDABLE:
                _keep_overrides(kind, old, new)
            elif "." in new:
                setattr(kind, old, _AliasInPart(new))
            else:
                setattr(kind, old, _Alias(new))
        if issubclass(kind, tuple):
            accept = old_keywords(**names)
            kind.__new__ = staticmethod(accept(kind.__new__))
            kind._replace = accept(kind._replace)


def _keep_overrides(kind: Any, old: str, new: str) -> None:
    """Give a method both names, in this class and in each subclass that overrides either.

    The playground uses only the new name, so it would ignore a plug-in's override of the old one. An alias that
    forwards to the new name does not do either: an override that calls `super()` would then call itself.
    """
    setattr(kind, old, vars(kind)[new])
    own_hook = vars(kind).get("__init_subclass__")

    def init_subclass(subclass: type, /, **options: Any) -> None:
        if own_hook is None:
            super(kind, subclass).__init_subclass__(**options)
        else:
            own_hook.__func__(subclass, **options)
        # The nearest definition wins, and it may be in a mixin.
        nearest = next(vars(base) for base in subclass.__mro__ if old in vars(base) or new in vars(base))
        member = nearest[new] if new in nearest else nearest[old]
        if nearest.get(old) is not nearest.get(new):
            if isinstance(member, cached_property):
                # The inherited property caches under the new name, so the override must replace that entry.
                member = cached_property(member.func)
                member.__set_name__(subclass, new)
            setattr(subclass, old, member)
            setattr(subclass, new, member)

    kind.__init_subclass__ = classmethod(init_subclass)


class _Alias(property):
    """The old name of a member. It also works on the class, as in `Scenario.under(scenario, seed)`."""

    def __init__(self, new: str) -> None:
        super().__init__(attrgetter(new), lambda instance, value: setattr(instance, new, value))
        self._new = new

    def __get__(self, instance: Any, owner: type | None = None) -> Any:
        if instance is None:
            return getattr(owner, self._new, self)  # The class lacks an attribute that only `__init__` assigns.
        return super().__get__(instance, owner)


class _AliasInPart:
    """The old name of a member that has moved into a part of its object. `path` is `part.member`."""

    def __init__(self, path: str) -> None:
        self._part, self._member = path.split(".")

    def __get__(self, instance: Any, owner: type | None = None) -> Any:
        return self if instance is None else getattr(getattr(instance, self._part), self._member)

    def __set__(self, instance: Any, value: Any) -> None:
        setattr(getattr(instance, self._part), self._member, value)

    def __call__(self, instance: Any, *args: Any, **kwargs: Any) -> Any:
        """Call the method through its class, as in `LiveRun.answers(run)`."""
        return self.__get__(instance)(*args, **kwargs)


def actions_method(faults: Any) -> Any:
    """The method `actions` of a system's own faults. A plug-in may define or override it as `deeds`."""
    return getattr(faults, "deeds", None) or faults.actions
