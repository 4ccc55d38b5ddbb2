"""An action is named as the user gave it, and its links are counted as the node row counts them."""

import pytest

from playground.cluster.session import Session
from playground.config.default_cluster import showcase
from playground.config.variation import varied
from playground.language import faults_of, parse
from playground.narration.live.actions import action_lines
from tui.dashboard.action_names import names_of_actions
from tui.dashboard.picture import machines_of, topology_on_screen
from tui.frame.link_words import broken_links
from tui.input.actions import idle_clients

ZONES = {"a": ("n1", "n4"), "b": ("n2", "n5"), "c": ("n3",)}


def names_of(session, command):
    servers = session.spec.nodes
    faults = faults_of(parse(session.do(command).text))
    return names_of_actions(action_lines(0, faults, servers), servers, ZONES, idle_clients(session))


@pytest.fixture
def session():
    return Session(varied(showcase(), ["zones=3"]), 1)


@pytest.mark.parametrize("verb", ["kill", "pause", "isolate", "partition"])
def test_an_action_on_a_zone_has_the_zone_in_each_name(session, verb):
    assert all("zone b" in name for name in names_of(session, f"{verb} zone b"))


@pytest.mark.parametrize("command", ["kill n1 n2", "kill n1 n2 n4", "kill n3", "isolate n1", "cut n1 n4 -- n2"])
def test_an_action_on_other_nodes_names_no_zone(session, command):
    assert not any("zone" in name for name in names_of(session, command))


def test_several_links_are_counted_as_in_the_node_row_and_take_a_plural_verb(session):
    session.run_until(1_000_000)
    names = names_of(session, "lose n1 -- * 50%")
    links = broken_links(session.world.network, topology_on_screen(session, machines_of(session)))
    assert f"{len(links)} links lose 50%" in names
