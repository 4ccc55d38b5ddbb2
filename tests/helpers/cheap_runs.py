"""Runs that leave out what a test is not about: the protocol invariants, the meters or the final healing."""

from msgspec.structs import replace

from playground.cluster.digest import Digest
from playground.cluster.recording import load, save
from playground.cluster.session import replay
from playground.runner.run import Run
from playground.scripts.files.scenario import read_file


def lean(scenario):
    """The scenario without the protocol invariants and the digest."""
    return replace(scenario, is_lean=True)


def unmeasured(scenario):
    """The scenario without meters. Its results have every check, but no figures."""
    return replace(scenario, is_measured=False)


def bare(scenario):
    """The scenario for a test that reads neither figures nor protocol invariants."""
    return lean(unmeasured(scenario))


def cheap_run(steps, saving, seed=1):
    """Like `scripted.script_run`, with `lean`, `unmeasured` or `bare` as the `saving`."""
    return Run.of(saving(read_file(steps.replace("; ", "\n"), "test.chaos")), seed)


def to_last_step(run):
    """Play the remaining steps, and return the run before its final healing."""
    while (at := run.script.next_at()) is not None:
        run.play_to(at)
    return run


def unhealed_result(scenario, seed=None):
    """The result of a lean run at its last step. Its figures are final, apart from losses that the healing reveals."""
    run = to_last_step(Run(lean(scenario), seed))
    return run.with_overview(run.result())


def failed_checks(result):
    """The names of the checks that fail. Before the healing, others may still be undecided."""
    return [check.name for check in result.checks if check.verdict == "fail"]


def replayed_digest(recording):
    """The digest of the recording after it has been saved, loaded and replayed without checkers or meters."""
    digest = Digest()
    replay(load(save(recording), "run.json"), observers=(digest.observe,))
    return digest.hexdigest()
