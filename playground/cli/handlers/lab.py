"""What `playground lab` does."""

from playground.io import as_argument, say
from playground.labs import built_in, find


def show_or_start(name: str | None, folder: str | None) -> None:
    """List the labs, print the handout of one, or put it into a folder."""
    if name is None:
        say("\n".join(f"{lab.name:<15} {lab.title}" for lab in built_in()))
    elif folder is None:
        say(find(name).handout.rstrip())
    else:
        lab = find(name)
        handout, skeleton = lab.hand_out(folder)
        first = " ".join(map(as_argument, (name, folder, "--part", lab.chosen(None)[0])))
        say(f"Read {handout} and write {skeleton}. Then: playground grade {first}")
