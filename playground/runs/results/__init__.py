"""What a run comes to, as a value and in the forms that people and programs read.

Start with `run_result`: the value that `Run.result` returns, with the checks as the scenario expects them.
`overview` and `fault_spans` are the part of it that compares several services, to which `service_table` adds their
traffic. `weaknesses` tells intended behaviour from bugs.

A report is made from that value. `report_lines` has its sentences, `report_terminal` prints them, and `report_json`
is the form for programs. `strips` and `figure_table` show the services side by side.

The screen shows another result when a scenario ends: not whether it went as expected, but whether harm was done.
`screen_ending` takes what is needed from the live run. `screen_conclusion` plays the run again with all checks, and
puts together the `screen_services` and the opening sentence of `screen_sentence`.

Nothing here measures: all figures come from `playground.figures`.
"""
