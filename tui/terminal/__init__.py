"""What real terminals need: few bytes, colours and glyphs that they can show, and a driver that survives them.

`abilities` reads the environment, `colours` turns styles into escape sequences, `output` sends only the cells that have
changed, and `flow` says when the terminal is ready for more. `driver` puts them to work on Unix, and
`app` chooses it for every application.

Start with `driver`. Nothing here knows a cluster.
"""
