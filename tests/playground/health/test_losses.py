"""The story's lines on lost writes."""

from types import SimpleNamespace

from playground.checks.harm import Harm
from playground.narration.live.losses import GAP, Losses


def test_the_cause_of_one_loss_is_not_given_for_all():
    harm, said = Harm(), []
    losses = Losses(harm, SimpleNamespace(say=lambda text, *_, **__: said.append(text)))
    harm.lose(2, "n1 lacks them")
    losses.tell(0)
    harm.lose(1, "no disk has a")
    harm.lose(1, "no disk has b")
    losses.tell(GAP)
    assert said == [
        "2 acknowledged writes are lost: n1 lacks them.",
        "2 more acknowledged writes are lost, the latest because no disk has b.",
    ]
