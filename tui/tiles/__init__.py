"""The parts from which systems draw their tiles: a graph of the servers, and a row for each.

Start with `member`, a machine as a picture shows it, then read `replicas`, the layout that most pictures have. `graph`
draws the machines, and `cards` draws them with terms and timers, for an election. `traffic` adds the messages. `logs`
is a replicated log, which `log_lengths` draws as bars and `log_table` entry by entry. `band` is a hash ring's line.
`case_pictures` and `case_circle` draw the cases of practice with those parts. Nothing here imports a system or Textual.
"""
