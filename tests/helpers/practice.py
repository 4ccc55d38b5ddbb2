"""The kinds of question, and their cases by seed. Each case is made once for all tests of a process."""

from functools import cache

from playground.teaching.practice.catalogue import kinds_called

KINDS = {kind.name: kind for kind in kinds_called(())}


@cache
def case_of(name, seed):
    return KINDS[name].case(seed, 0)
