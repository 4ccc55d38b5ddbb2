"""What the balancer adds to the command language. Its commands, `get` and `members`, are those of other systems."""

from playground.model import NUMBER, TRUTH, Form, Forms, Question

FORMS = Forms(
    answers="playground.systems.balancer.language.questions",
    selectors=(
        Form("balancer", "balancer(SERVICE)", "a random load balancer", "balancer(balancer)"),
        Form("worker", "worker(SERVICE)", "a random worker", "worker(balancer)"),
    ),
    roles=("balancer", "worker"),
    questions=(
        Question(
            "queued",
            1,
            1,
            "queued(SERVICE | NODE)",
            "the number of jobs currently assigned to workers",
            "queued(n2) < 5",
            gives=NUMBER,
        ),
        Question(
            "served",
            1,
            1,
            "served(SERVICE | NODE)",
            "the number of jobs finished so far",
            "served(n2) > 0",
            gives=NUMBER,
        ),
        Question(
            "shed",
            1,
            1,
            "shed(SERVICE | NODE)",
            "the number of jobs rejected by a full queue",
            "shed(n2) == 0",
            gives=NUMBER,
        ),
        Question(
            "retries",
            1,
            1,
            "retries(SERVICE | NODE)",
            "the number of retries by balancers",
            "retries(n1) < 20",
            gives=NUMBER,
        ),
        Question(
            "errors",
            1,
            1,
            "errors(SERVICE | NODE)",
            "the number of requests to which balancers have responded with an error",
            "errors(n1) == 0",
            gives=NUMBER,
        ),
        Question(
            "healthy",
            1,
            1,
            "healthy(NODE)",
            "whether some balancer has the worker in rotation",
            "healthy(n2)",
            gives=TRUTH,
        ),
    ),
)
