"""The words of an election: a candidate's count, and each voter's answer, with the reason for a refusal."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from algorithms.machine import Rule, Words
from algorithms.wording import filled
from playground.text import listed
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.frame.moment import Bar, Moment, timer_of
from tui.frame.scene import Scene
from tui.tiles.member import Member, Tally, candidate

RESULT_DISPLAY_SECONDS = 2.5
"""Seconds for which a refusal or a victory stays in the picture."""

NO_VOTE = "non-voter"
"""The caption of a server that is no voter."""

Reasons = Mapping[Rule, tuple[str, str]]
"""By the rule of a refusal's note, or of its `reason`: the words for a caption, and for a sentence about the voter."""


class Refusal(NamedTuple):
    """A voter's no to a candidate, with its reason in two words and in full."""

    candidate: str
    brief: str
    reason: str
    leader: str = ""
    """The leader that the voter still follows, if that is the reason."""


class Campaign(NamedTuple):
    """A server's attempt to lead, which began at `since`. `goal` is what it wants: `votes for term 3`."""

    name: str
    goal: str
    tally: Tally
    since: int
    term: int | None = None
    """What it asks for. Over a slow link, voters still refuse its requests for earlier terms."""


def refusals_of(scene: Scene, campaigns: Sequence[Campaign], reasons: Reasons) -> dict[str, Refusal]:
    """By voter that is up: its refusal in a campaign that goes on, or has just ended without a successor."""
    going = {campaign.name: campaign for campaign in campaigns}
    began = min((campaign.since for campaign in campaigns), default=scene.world.now + 1)
    newest = max((campaign.since for campaign in campaigns), default=-1)
    won_at = scene.timeline.elected[-1].since if scene.timeline.elected else -1
    found: dict[str, Refusal] = {}
    for line in scene.latest_lines():
        is_news = line.at > won_at and scene.is_news(line.at, RESULT_DISPLAY_SECONDS)
        if line.at < began and not is_news:
            break
        refusal = _refusal(line.words, reasons)
        if refusal is None or line.words is None:
            continue
        campaign = going.get(refusal.candidate)
        if campaign and campaign.term not in (None, line.words.values.get("term")):
            continue
        if line.at >= campaign.since if campaign else is_news and line.at >= newest:
            granted = campaign.tally.granted if campaign else ()
            voters = (name for name in line.node.split() if name not in granted and scene.world.node(name).up)
            voters = (name for name in voters if name != refusal.leader)  # A leader hears itself.
            found = dict.fromkeys(voters, refusal) | found
    return found


def _refusal(words: Words | None, reasons: Reasons) -> Refusal | None:
    if words is None or "candidate" not in words.values:
        return None
    why: Words = words.values.get("reason", words)
    if why.rule not in reasons:
        return None
    brief, reason = (filled(template, why.values) for template in reasons[why.rule])
    return Refusal(words.values["candidate"], brief, reason, why.values.get("leader", ""))


def refusing(member: Member, refusals: Mapping[str, Refusal]) -> Member:
    """The member with its refusal, unless it has something better to show."""
    if member.name not in refusals or member.tally or member.remark:
        return member
    brief = refusals[member.name].brief
    return member._replace(remark=f"no: {brief}" if brief else "no", tone="bad", has_answered=True)


def voting(member: Member, words: str, tally: Tally) -> Member:
    """The member with its vote, once the candidate has counted it. Any sooner, the picture would have two counts."""
    return member._replace(remark=words, tone="good", has_answered=True) if member.name in tally.granted else member


def election_timer(moment: Moment, service: str, name: str) -> Bar | None:
    """The server's election timer, if that is set. Its other timers must not pass for it."""
    timer = timer_of(moment.world.now, moment.world.node(name), service, "election")
    return timer if timer is not None and timer.name == "election" else None


def campaigning(canvas: Canvas, name: str, tally: Tally, noun: str, timer: Bar | None) -> Member:
    """A candidate with its count of votes, which `noun` names, and the timer after which it tries again."""
    member = candidate(canvas, name, tally.words("pre-votes" if tally.is_pre_vote else noun), tally)
    if member.tally is None:
        return member
    role = "wants to lead" if tally.is_pre_vote else "candidate"
    return member._replace(role=role, timer=None if timer is None else timer.fraction)


def tell_election(flow: Flow, campaigns: Sequence[Campaign], refusals: Mapping[str, Refusal]) -> None:
    """A sentence for each campaign, then one for each reason for a refusal."""
    colors = flow.canvas.colors
    for name, goal, tally, *_ in campaigns[:2]:
        needed = "a majority of both the old and new voters" if tally.is_joint else f"{tally.needed} of {tally.voters}"
        flow.line(2).say(f"{name} is requesting {goal} and needs {needed}.", colors.text)
    voters: dict[Refusal, list[str]] = {}
    for voter, refusal in sorted(refusals.items()):
        voters.setdefault(refusal, []).append(voter)
    for refusal, names in voters.items():
        verb = "rejects"
        reason = refusal.reason
        if names[1:]:  # "It" would be taken for the candidate.
            verb = "reject"
            reason = re.sub("^its ", "each one's ", re.sub("^it ", "each ", reason))
        if all(campaign.name != refusal.candidate for campaign in campaigns):
            verb = "rejected"
        flow.line(2).say(f"{listed(names, len(names))} {verb} {refusal.candidate}:", colors.vermilion)
        flow.say(f"{reason}.", colors.text)
