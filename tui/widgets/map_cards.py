"""The text inside a server's card: one line on a small card, two lines below the role on a large one."""

from __future__ import annotations

from rich.style import Style

from playground.io.amounts import duration
from tui.drawing.paper import Paper, clip
from tui.drawing.style import Look
from tui.drawing.theme import ink, mix
from tui.frame.frame import CardFace, Gauge, NodeFace
from tui.widgets.cells import Span, bar, draw_spans, timer_bar


def draw_card_line(
    page: Paper, x: int, y: int, end: int, node: NodeFace, card: CardFace, ground: str, look: Look
) -> None:
    """A small card: the title, then a few words, the gauge or the timer."""
    text = _text_color(node, look)
    if card.mark:
        x = _mark(page, x, y, card, look)
    if card.title:
        x = page.text(x, y, f"{card.title} ", ink(text, ground), end)
    if card.short:
        words = card.short if len(card.short) <= end - x or not card.title else ""
        style = ink(text, ground) if card.gauge is not None else _words_style(node, card, ground, look)
        page.text(x, y, clip(words, end - x, look.glyphs.ellipsis), style, end)
    elif card.gauge is not None:
        count, slash, whole = short_count(card.gauge).partition("/")
        x = page.text(x, y, count, ink(text, ground, bold=bool(slash)), end)
        x = page.text(x, y, f"{slash}{whole} ", ink(look.palette.dim, ground), end)
        draw_spans(page, x, y, _gauge(max(0, end - x), node, card.gauge, ground, look), end)
    elif node.timer is not None and end - x > 2:
        draw_spans(page, x, y, timer_bar(end - x - 1, node.timer, look.node(node), ground, look))


def draw_card_lines(
    page: Paper, x: int, y: int, end: int, node: NodeFace, card: CardFace, ground: str, look: Look
) -> None:
    """A large card: the gauge or the log, then words or the timer."""
    words = clip(card.words, end - x, look.glyphs.ellipsis)
    if card.gauge is not None:
        count = f" {card.gauge.count}"
        left = _mark(page, x, y, card, look) if card.mark else x
        draw_spans(page, left, y, _gauge(max(0, end - left - len(count)), node, card.gauge, ground, look), end)
        page.text(end - len(count), y, count, ink(_text_color(node, look), ground))
        page.text(x, y + 1, words, ink(look.palette.vermilion if card.loud else look.palette.dim, ground), end)
    elif card.squares:
        _log_squares(page, x, y, end, node, ground, look)
        if words:
            page.text(x, y + 1, words, ink(mix(ground, look.node(node), 0.8), ground), end)
        elif node.timer is not None:
            _timer(page, x, y + 1, end, node, ground, look)
    else:
        page.text(x, y, words, _words_style(node, card, ground, look), end)
        if node.timer is not None and node.up and not node.frozen:
            draw_spans(page, x, y + 1, timer_bar(end - x, node.timer, look.node(node), ground, look), end)


def chip_words(card: CardFace) -> str:
    """The figure for a server that is drawn on a single line."""
    return short_count(card.gauge) if card.gauge is not None else card.title


def short_count(gauge: Gauge) -> str:
    """The count without commas, to save room."""
    return gauge.count.replace(",", "")


def _text_color(node: NodeFace, look: Look) -> str:
    return look.palette.text if node.up else look.palette.dim


def _words_style(node: NodeFace, card: CardFace, ground: str, look: Look) -> Style:
    return ink(look.palette.vermilion if card.loud else mix(ground, look.node(node), 0.8), ground)


def _mark(page: Paper, x: int, y: int, card: CardFace, look: Look) -> int:
    """The server's mark, as in the service's pane."""
    return page.text(x, y, card.mark, ink(look.palette.ink, look.node_hue(card.hue))) + 1


def _gauge(width: int, node: NodeFace, gauge: Gauge, ground: str, look: Look) -> tuple[Span, Span, Span]:
    return bar(width, gauge.share, look.node(node) if gauge.hue is None else look.node_hue(gauge.hue), ground, look)


def _log_squares(page: Paper, x: int, y: int, end: int, node: NodeFace, ground: str, look: Look) -> None:
    """The latest entries; committed ones are solid."""
    faint = mix(ground, _text_color(node, look), 0.6)
    x = page.text(x, y, f"{node.last_index:>3} ", ink(faint, ground), end)
    shown = min(end - x, node.last_index)
    solid = max(0, min(shown, shown - (node.last_index - node.commit_index))) if node.up else shown
    page.text(x, y, look.glyphs.block * solid, ink(mix(ground, look.node(node), 0.8), ground), end)
    open_block = look.glyphs.open_block * (shown - solid)
    page.text(x + solid, y, open_block, ink(look.palette.vermilion, ground), end)


def _timer(page: Paper, x: int, y: int, end: int, node: NodeFace, ground: str, look: Look) -> None:
    """The timer as a bar, and the time left."""
    assert node.timer is not None, "Only a timer that is set is drawn."
    left = duration(max(0, node.timer.left // 1000 * 1000))
    draw_spans(page, x, y, timer_bar(end - x - 7, node.timer, look.node(node), ground, look))
    page.text(end - len(left), y, left, ink(mix(ground, _text_color(node, look), 0.6), ground))
