"""What a system's picture is drawn from.

Start with `scene`, which is all that a picture gets, and `moment`, the world at one instant.
Nothing here changes the world, or knows Textual or a system.
"""
