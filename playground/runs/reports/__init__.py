"""A run's result in the forms that people and programs read.

    terminal       prints the report of "playground run"
    layout         the middle of that report
    headline       its sentence on how the run ended
    contrasts      the parts of the headline that compare systems or faults
    incident       divides the run into a step for each fault
    timeline       those steps in words
    moves_by_step  the step under which each move stands
    moments        the lines between them: typed requests, and what the scenario confirmed
    sentences      its other sentences
    figure_table   its table, with a column for each service
    holdings_table its table of who holds what
    strips         its picture of faults and outages over time
    json_report    the report for programs
    so_far         the overview of a run that is on the screen
    on_screen      the report for the screen, when a scenario ends

Start with `terminal`. Nothing here measures: all figures come from playground/figures. The HTML and JUnit reports are
in playground/debug/reports.
"""
