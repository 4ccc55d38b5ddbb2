"""Keys, and the completion, history and transcript of the console.

Start with `keys`, the one table from which the bindings, the footer, help and the palette are made. `actions` and
`key_commands` turn a key into a line of the command language. Nothing here draws or carries that line out; the
controllers in `tui.control` do.
"""
