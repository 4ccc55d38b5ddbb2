"""Refuses a lab with a slip that would turn a check off, or fail every student, without anybody noticing.

| slip | what would happen |
| --- | --- |
| `step` without `model =`; a model without a `workload`, or without a test of `own` | No answer would be checked. |
| two rules with one name, also across the lab's file and a part's | One would be dropped. |
| an unused function with a rule's parameters, but without a decorator | It would never be called. |
| a rule without `return` or `assert` | It would never be true. |
| an `rpc` to a server that the test lacks, or of an unknown request | Every student would fail. |
"""

from playground.config import NodeOptions, hosting, is_hosted, node_options
from playground.io import BadInput
from playground.labs.lab import Lab
from playground.model import introduced, requests_in
from playground.scripts.files import Scenario, load


def validate(lab: Lab) -> None:
    """Read all files of the lab, without running any. Raises BadInput."""
    clusters = {}
    for part, names in lab.parts().items():
        lab.search(part)
        lab.marking(part)
        lab.hints(part)
        with node_options(NodeOptions()):
            tests = list(map(load, names))
        if stray := next((test for test in tests if not is_hosted(test.spec)), None):
            raise BadInput(f'{stray.where} does not run the submission; add services = ["maelstrom"] to its [cluster]')
        clusters[lab.file_of(names[0]).parent] = [test.spec for test in tests]
    hosting().validate_lab_rules(clusters)


def validate_requests(test: Scenario) -> None:
    """Raise BadInput for a step whose request no client could send. The test must have its code, and so its rules."""
    servers = (*test.spec.nodes, *(name for line in test.lines for name in introduced(line.step)))
    for line in test.lines:
        for ask in requests_in(line.step):
            try:
                hosting().validate_request(test.spec, ask.request, servers)
            except BadInput as error:
                raise BadInput(f"{test.where}, line {line.number}: {error}") from None
