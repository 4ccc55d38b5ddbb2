"""Converts a run to the forms in which people pass it on.

`sharing` writes and reads share lines and scenarios, and `as_script` writes a chaos script, with its `script_notes` and
`final_outcomes`. `script_links` packs a script into a link, and `links` reads what a link opens in a browser.
"""
