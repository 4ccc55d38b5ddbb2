"""The rules of the dashboard's layout: the tiles stay still, there is one prompt, and no cell hides its worst."""

import re

from helpers.screen.costs import cells_in
from helpers.screen.piloting import press, shown
from tui.dashboard import layout, prompt, tile
from tui.dashboard.last_action import ARROW
from tui.dashboard.layout import COSTS, LAST_ACTION, PANE, PROMPT

REQUEST_FOR_A_KEY = re.compile(r"(?:^|\s)(?:[Pp]ress \S+|(?:[A-Za-z]|[Ss]pace|[Ee]nter|[Ee]sc): [a-z])")
PROMPT_MARKS = ("leave the tour", prompt.SUGGESTION, "to start")
WIDE = 120
"""From this width on, one line on the last action has room for all systems."""


class Inspector:
    """Looks at the screen after each step, and collects the rules that it breaks."""

    def __init__(self, app, monkeypatch):
        self.app = app
        self.broken = {}
        self.cells_seen = 0
        self._sizes = {}
        draw_service = tile._draw_service

        def measured(canvas, picture, scene):
            self._expect_same((scene.spec.name, "picture"), (canvas.width, canvas.height))
            draw_service(canvas, picture, scene)

        monkeypatch.setattr(tile, "_draw_service", measured)

    def _expect_same(self, what, size):
        first = self._sizes.setdefault(what, size)
        if size != first:
            self.broken.setdefault("size", f"{what}: {first}, then {size}")

    def look(self):
        main = self.app.main
        for place, service in enumerate(main.view.viewpoint.tiles):
            self._expect_same((service, "tile"), main.view.parts[layout.tile_id(place)].region)
        picture = main.view.camera.current()
        raft = main.view.parts[layout.tile_id(main.view.viewpoint.tiles.index("raft"))]
        cards = {}
        for target in raft.marks.targets:
            if target.kind == "node" and target.value in picture.servers and target.y:  # The border has gauges.
                cards.setdefault(target.value, (target.x, target.y))
        self._expect_same(("Raft's cards", picture.topology.sides), cards)
        if main.is_active:
            self._count_prompts()
            self._read_cells()
            self._read_last_action()

    async def look_at_the_table(self, pilot):
        """Select the latest row of the table of costs, look, and return to what was shown."""
        viewpoint = self.app.main.view.viewpoint
        if self.app.main.is_active and not viewpoint.client_panel.is_open:
            await press(pilot, "pageup")
            self.look()
            if viewpoint.focus == COSTS:
                await press(pilot, "escape")

    def _count_prompts(self):
        """A prompt is a highlighted request to press a key. The response to the latest key is none."""
        view = self.app.main.view
        gold = view.parts[PROMPT].look.palette.gold
        prompts = [mark for mark in PROMPT_MARKS if mark in " ".join(view.parts[PROMPT].plain.split())]
        for y, row in enumerate(self.app.screen._compositor.render_strips()):
            highlighted = [text for text, style, _ in row if style and style.bold and style.color.name == gold]
            asking = [text for text in highlighted if REQUEST_FOR_A_KEY.search(text)]
            if y not in view.parts[PROMPT].region.line_range:
                prompts += [text for text in asking if text.strip() not in view.viewpoint.message]
        if len(prompts) > 1:
            self.broken.setdefault("prompts", f"{prompts}\n{shown(self.app)}")

    def _read_cells(self):
        view = self.app.main.view
        pane = view.parts[PANE]
        if view.viewpoint.telling != COSTS or PANE not in view.arrangement.placed:
            return
        rows = {row.time.start: row for row in view.camera.current().costs()}
        for (at, service), text in cells_in(pane.plain.splitlines(), pane.marks.targets).items():
            self.cells_seen += 1
            facts = rows[at].cells[service]
            worst = [fact for fact in facts if fact.weight == max(other.weight for other in facts)]
            if not any(wording in text for fact in worst for wording in (*fact.wordings, *fact.terse)):
                self.broken.setdefault("cells", f"{text!r} lacks {worst[0].wordings}\n{shown(self.app)}")

    def _read_last_action(self):
        view = self.app.main.view
        commands = self.app.main.run.session.interventions
        if not commands or LAST_ACTION not in view.arrangement.placed:
            return
        line = view.parts[LAST_ACTION].plain
        names = ("write", "put", "read", *view.camera.current().costs()[-1].names) if view.viewpoint.actions else ("",)
        has_room_for_all = self.app.size.width >= WIDE or "\n" in line
        systems = ("ring: ", "Raft: ", "broker: ") if has_room_for_all else (": ",)
        if view.viewpoint.actions and ": " not in line.partition(ARROW)[2]:
            row = view.camera.current().costs()[-1]
            verdicts = {facts[0].wordings[0] for facts in row.cells.values()}
            if len(verdicts) == 1 and not any(row.reactions.values()):  # No system is touched, which is one verdict.
                systems = verdicts
        if not (any(name in line for name in names) and all(system in line for system in systems)):
            self.broken.setdefault("last action", shown(self.app))
