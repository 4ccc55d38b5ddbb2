"""Says why a line is refused, and what to type instead.

    situation         the cluster as the user sees it, and which lines it would accept now
    for_the_console   advice on a typed line
    for_scripts       advice on a line of a chaos script
    for_load          the lines that give an idle service a workload
    intents           what people want when they type words that the language lacks
    meaning           keeps advice to what the refused line means
    help_command      the console's command "help"

Start with `situation`. Each line that the console suggests stands in backquotes and has passed `Situation.accepts`, so
it would work at this moment. Nothing here changes the cluster.
"""

# mypy: implicit-reexport
lazy from .for_load import load_lines
lazy from .for_scripts import advise_script
lazy from .for_the_console import advise_console
lazy from .help_command import explain
lazy from .situation import Situation, capital, sentence
lazy from .typed_settings import SET_FORM, all_settings, remark_on_name, settings_in
