"""The balancer's picture in a lesson that hides `table`."""

from contextlib import closing
from typing import get_args

from helpers.screen.boards import Watched
from helpers.screen.pictures import played, text_of
from msgspec.structs import replace

from algorithms.balancer.settings import BalancerSettings, Policy
from playground.model.spec import Spec, service_of
from tui.dashboard.board import Board
from tui.systems.balancer.plain import POLICY_WORDS, demand


def picture(*commands, hidden=("table", "statistics"), then=10_000, **settings):
    service = replace(service_of("balancer"), settings=BalancerSettings(work_time=10_000_000, **settings))
    with closing(Watched(Spec(services=(service,)))) as board:
        board.view.hidden = frozenset(hidden)
        for command in commands:
            board.do(command, then=then)
        return text_of(board, "balancer", (76, 14))


def test_every_policy_has_everyday_words():
    assert set(POLICY_WORDS) == set(get_args(Policy))
    assert "picks the workers in turn" in picture()


def test_each_job_is_one_mark_and_a_try_that_timed_out_is_a_cross():
    assert "3 jobs   ✕✕▮" in picture("members n2", "get x", then=1_200_000)


def test_a_job_shows_its_key_if_the_key_picks_the_worker():
    assert "2 jobs   x y" in picture("members n2", "get x", "get y", policy="consistent_hash")


def test_a_queue_that_does_not_fit_ends_with_an_ellipsis():
    assert "photograph …" in picture(*["get photograph"] * 6, policy="consistent_hash")


def test_finished_jobs_are_statistics():
    assert "0 done" in picture(hidden=("table",))
    assert "done" not in picture()


def test_the_demand_follows_the_load_and_ends_with_its_client():
    with played("balancer-scale-out") as board:
        for command, words in (("load 2", "about 300 requests per second"), ("kill c1", "")):
            board.do(command, then=10_000)
            assert demand(Board().take(board.run, board.view).scene("balancer")) == words


def test_a_balancer_says_what_limits_its_retries():
    assert "retries left in its budget: 8" in picture("members n2", "get x", then=1_200_000)
    assert "tries up to 3 times" in picture(retry_budget=0)
    assert "tries" not in picture(retries=0)


def test_a_limited_queue_counts_the_jobs_that_it_refused():
    assert "limit 1, rejected 1" in picture("members n2", "get x", "get y", queue_limit=1, retries=0)
    assert "limit" not in picture()


def test_each_retry_that_is_backing_off_shows_its_own_wait():
    requests = ["get x"] * 4
    drawn = picture("members n2", *requests, queue_limit=1, retry_backoff=60_000_000)
    [row] = [line for line in drawn.splitlines() if "3 waiting to retry" in line]
    waits = [float(wait) for wait in row.rpartition(":")[2].split()]
    assert len(set(waits)) == 3
    assert waits == sorted(waits)
    assert "waiting" not in picture("members n2", *requests, queue_limit=1)
