"""The command that stops a server in an orderly way."""

from playground.model import Form, Forms

FORMS = Forms(
    verbs="playground.systems.servers.language.verbs",
    commands=(
        Form(
            "shut",
            "[SERVICE:] shut down NODE",
            "stop one service on a node after it has transferred leadership; `restart` starts it again",
            "shut down n2",
            grammar='"shut" "down" node -> shut_down',
        ),
    ),
)
