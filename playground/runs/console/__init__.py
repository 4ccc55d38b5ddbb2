"""What the console makes of a typed line, and what it says in return.

`aiming` fills in what the screen implies, such as the selected service. `answers` carries the line out and tells in
English what happened. For a line that is refused, `advice` says why and what to type instead: it mends the spelling, or
looks the wish up in `intents`, and `meaning` keeps it to what the line says. `manual` answers a request for help.

Every line that is suggested stands in backquotes, and has passed `Situation.accepts`, so it would work at this moment.
Start with `situation`. Nothing here draws, and only `answers` changes the cluster.
"""
