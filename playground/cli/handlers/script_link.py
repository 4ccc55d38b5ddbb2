"""Prints the link that `playground share` gives for a chaos script, and says how the recipient opens it."""

import os
from collections.abc import Sequence

from playground.debugger.sharing import LOCAL_SITE, SITE_VARIABLE, WITH_SEED, link_to, pack, site_address
from playground.io import BadInput, as_argument, read_text, say, tell, visible
from playground.model import TooMuchForLink
from playground.scripts.files import SCRIPT_SUFFIX, edited, estimate_of, is_script, load
from playground.teaching.walkthroughs import linked_walkthrough


def print_link(argument: str, seed: int | None, settings: Sequence[str], site: str | None) -> bool:
    """Print the link if the argument is a script's file that a link can carry, and return whether it is.

    Raises BadInput if the script or the site's address is invalid, or if the script is too long for a link.
    """
    path = argument
    with_seed = WITH_SEED.fullmatch(argument)
    if with_seed and not with_seed[3] and not os.path.isfile(argument):
        path = with_seed[1]
        seed = int(with_seed[2]) if seed is None else seed
    # An editor may have added a suffix such as `.txt`.
    if not path.lower().removesuffix(".txt").endswith(SCRIPT_SUFFIX) or not os.path.isfile(path):
        return False

    address = site_address(site)
    scenario = edited(load(path, settings), settings)  # Raises the errors of `playground run`.
    text = read_text(path)
    if not is_script(text, path):
        return False
    try:
        packed = pack(text, path, seed, settings)
        walkthrough = linked_walkthrough(packed)  # The sender should learn of a rejection before the recipient does.
    except BadInput as reason:
        if isinstance(reason, TooMuchForLink) or estimate_of(scenario).is_long:
            alternative = "Shorten it, or add --line to run it and print a share line."
            raise BadInput(f"{visible(path)}: {reason}. {alternative}") from None
        tell(f"playground: printing a share line instead of a link: {visible(str(reason))}")
        return False

    for warning in walkthrough.warnings:
        tell(f"playground: {visible(path)}, {warning}")
    say(link_to(packed, address))
    tell(_instructions(path, address))
    return True


def _instructions(path: str, address: str) -> str:
    in_terminal = 'In a terminal, it opens with: playground learn "LINK"'
    if address != LOCAL_SITE:
        return f"\nSend this link. It opens the walkthrough in a browser.\n{in_terminal}"
    return (
        f"\nThis link contains the whole script. {in_terminal}\n"
        "For a browser, it needs a site. Build one with: playground web --static site\n"
        "  to try it here:  python -m http.server --bind 127.0.0.1 --directory site\n"
        f"  for others:      upload it, and share with --site URL (or set {SITE_VARIABLE})\n"
        f"Or send one file that needs neither: playground learn {as_argument(path)} --html demo.html"
    )
