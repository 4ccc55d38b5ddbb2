"""Runs in a browser: a page that plays a run by itself, and a server for the live screen.

Start with `film`, which replays a run and keeps what the page shows; `page` wraps that in HTML. `server` is separate
from both. The film borrows its pictures from `tui.filming`. `packing` and `cells.js`, which store and draw them, also
serve the web pages of lessons.
"""
