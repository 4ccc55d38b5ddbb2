"""Writes SVG. Every text is escaped, unless `element` has made it."""

from html import escape

from playground.io import visible


class Svg(str):
    """Finished markup. A template inserts it as it is."""

    def __html__(self) -> str:
        return self


def element(tag: str, *children: str, **attributes: str | float | None) -> Svg:
    """One element. `stroke_width` becomes `stroke-width` and `class_` `class`; None omits an attribute."""
    head = tag + "".join(
        f' {name.rstrip("_").replace("_", "-")}="{_escaped(value) if isinstance(value, str) else number(value)}"'
        for name, value in attributes.items()
        if value is not None
    )
    content = "".join(child if isinstance(child, Svg) else _escaped(child) for child in children)
    return Svg(f"<{head}>{content}</{tag}>" if content else f"<{head}/>")


def picture(label: str, box: tuple[float, float], *elements: Svg, **attributes: str | float | None) -> Svg:
    """An `<svg>` for a file or a page. `label` is read to those who cannot see it, and `box` is its width and height.

    Without the attributes `width` and `height` it scales to the room that it gets.
    """
    head = {"xmlns": "http://www.w3.org/2000/svg", "aria_label": label, "role": "img", "data_made_by": "playground"}
    view = f"0 0 {number(box[0])} {number(box[1])}"
    lines = Svg("\n".join(("", *elements, "")))
    return Svg(element("svg", lines, **head, viewBox=view, **attributes) + "\n")


def number(value: float) -> str:
    """A coordinate, to a tenth of a pixel."""
    return f"{value:.1f}".removesuffix(".0")


def _escaped(text: str) -> str:
    """XML has no way to write most control characters, nor U+FFFE and U+FFFF."""
    return escape(visible(text)).replace("\ufffe", "\\ufffe").replace("\uffff", "\\uffff")
