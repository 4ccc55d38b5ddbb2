"""The parts from which systems draw their tiles: a graph of the servers, and a row for each.

Start with `member`, a machine as a picture shows it, then read `replicas`, the layout that most pictures have. `graph`
draws the machines, `traffic` the messages between them, and `logs` a replicated log. `band` is the line of a hash ring.
`case_pictures` and `case_circle` draw the cases of practice with those parts. Nothing here imports a system or Textual.
"""
