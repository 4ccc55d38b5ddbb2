"""Defines every key of the dashboard, in one table from which the bindings, footer, help and palette are built.

A `Key` binds keys to an *action*, such as "kill". Pressing one calls the method `action_kill` of the first controller
that has it (see `tui.control.controls`). `KEYS` is the whole table, and `LESSON_KEYS` lists what differs in a lesson.
`rebound` applies the user's own key settings.

The footer shows the actions in `FOOTER`, with "diagram" sometimes in place of "heal". The command palette finds the
others. Menus and hints should take a key's name from here, so that they follow the user's settings. Give a new action
an ordinary key, because terminals may intercept function keys and chords.

A *tile* is the pane that shows one service, and a *branch* is an alternative history of a run.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping

from msgspec import Struct
from msgspec.structs import replace
from textual.binding import Binding
from textual.keys import Keys, format_key

from playground.io import BadInput, hint, nearest


class Key(Struct, frozen=True):
    """One action of the dashboard, with its keys and the texts that describe it."""

    action: str
    """Names the method `action_NAME` of a view or a controller. With the prefix "app.", it is an action of Textual.

    Arguments may follow, as in "select_node(1)". The user's key settings refer to actions by these names.
    """
    keys: str
    """Textual's names for the keys, separated by commas."""
    shown: str
    """The key as the user sees it."""
    label: str
    """A word or two, for the footer and for menus."""
    help: str
    """A sentence, for the help and the palette."""
    opens: bool = False
    """Whether the action opens something that takes input, to which the next keys must go however fast they come."""
    is_listed: bool = True
    """Whether the help and the palette list the action. Of a series, such as the digits, they list the first."""

    def binding(self) -> Binding:
        """Return the Textual binding. Its id is the action, so that a keymap can rebind it.

        The binding calls the screen's `action_perform`, which passes the action on to the controllers.
        """
        action = self.action if self.action.startswith("app.") else f"perform('{self.action}')"
        return Binding(self.keys, action, self.label, show=False, key_display=self.shown, id=self.action)

    def first_binding(self) -> Binding:
        """Return a binding with priority: it runs before any widget sees the key, and before the next key is read.

        The screens use this for the keys that have `opens` set.
        """
        return Binding(self.keys, f"at_once('{self.action}')", show=False, priority=True, id=self.action)


def _digit_key(number: int) -> Key:
    """Return the key that selects the node with this number."""
    digit = str(number)
    help_text = "Select a node by its number, 1 to 9."
    return Key(
        f"select_node({number})", keys=digit, shown=digit, label="Node by number", help=help_text, is_listed=number == 1
    )


# ---------------------------------------------------------------- the table of keys

# Each row is Key(action, keys as Textual names them, key as shown, label, help). Where the help differs between the
# terminal and the browser, `hint(in_terminal, in_browser)` chooses the text.

MAIN_KEYS: tuple[Key, ...] = (
    Key("forth", "right", "arrows", "Select", "Select a node, or a tile with Shift."),
    Key("kill", "x", "x", "Kill", "Kill or restart the selected node."),
    Key("partition", "p", "p", "Partition", "Partition the network or cut one link.", opens=True),
    Key("heal", "H", "H", "Heal", "Heal every network link."),
    Key("grow", "n", "n", "Add node", "Add a node to the cluster."),
    Key("add_consumer", "m", "m", "Add consumer", "Add a consumer to the consumer group."),
    Key("pause", "space", "space", "Pause", "Pause or resume the simulation."),
    Key("jump_back", "less_than_sign", "<", "Back", "Rewind to before the last fault or repair."),
    Key("zoom", "F,enter", "enter", "Zoom", "Zoom in on the selected tile or node."),
    Key("library", "L", "L", "Library", "Open a lesson or a scenario.", opens=True),
    Key("follow_write", "f", "f", "Follow write", "Watch one write, step by step."),
    Key("help", "question_mark,f1", "?", "Help", "Explain the keys and symbols.", opens=True),
)  # fmt: skip
"""The twelve most important keys, which come first in every list of all keys."""

CLIENT_KEYS: tuple[Key, ...] = (
    Key("client_write", "i", "i", "Write", "Open the client panel, and write a value to all visible systems."),
    Key("client_read", "g", "g", "Read", "Open the client panel, and read that value back on two clients."),
    Key("client_key", "Y", "Y", "Your key",
        "Type your own key, and see which nodes hold it: its replicas, its partition and its leader.", opens=True),
    Key("client_switch", "at", "@", "Switch client", "Choose the client that writes, and so its side of a partition."),
    Key("client_acks", "number_sign", "#", "Acks",
        "Switch the client panel's broker writes between acks=all and acks=1."),
)  # fmt: skip
"""The keys of the client panel. A lesson has no such panel, and uses its letters for other actions."""

KEYS: tuple[Key, ...] = (
    *MAIN_KEYS,
    *CLIENT_KEYS,
    # Inspecting the run
    Key("console", "colon,c", ":", "Console",
        "Type a command. Tab completes it; Up and Down browse the history.", opens=True),
    Key("node_menu", "asterisk", "*", "Node menu",
        "List the actions for the selected node (also right-click).", opens=True),
    Key("why", "w", "w", "Why", "Explain the selected event or the selected node's role.", opens=True),
    Key("violation", "exclamation_mark", "!", "Check",
        "Run all checks now and explain the first failure.", opens=True),
    Key("events", "E", "E", "Events", "Toggle between the tiles and the event log."),
    Key("filter", "slash", "/", "Filter events",
        "Filter the event log by node, service, rule or text.", opens=True),
    Key("routine", "D", "D", "Routine events", "Show or hide routine events, such as each new commit index."),
    Key("everything", "a", "a", "Show all", "Show or hide internal state, and other services' messages and events."),
    Key("overview", "o", "o", "Overview", "Show the report for the run so far."),
    Key("diagram", "d", "d", "Diagram", "Show a sequence diagram for the selected table cell.", opens=True),
    Key("inspect", "I", "I", "Inspect", "Pause and inspect the selected node to control its messages and timers."),
    Key("follow_read", "G", "G", "Follow read", "Read back the write you followed, pausing at each step."),
    # Changing the cluster
    Key("freeze", "z", "z", "Pause node", "Pause or resume the selected node's process. Its clock keeps running."),
    Key("links", "l", "l", "Cut a link", "Cut, degrade or heal one of the selected node's links.", opens=True),
    Key("calm", "C", "C", "End all faults", 'Repair links, disks, nodes and clock drift (the "calm" command).'),
    Key("elect", "e", "e", "Elect", "Request a leadership transfer to the selected node."),
    Key("voter", "J", "J", "Voter", "Add or remove the selected node as a voting member."),
    Key("shrink", "N", "N", "Remove node", "Remove the selected node from the ring, or add it back."),
    Key("remove_consumer", "M", "M", "Remove consumer", "Remove the selected (or last) consumer from its group."),
    Key("more_load", "u", "u", "More load", "Increase the client request rate."),
    Key("less_load", "U", "U", "Less load", "Decrease the client request rate."),
    # Time
    Key("faster", "plus,equals_sign", "+", "Faster", "Speed up simulated time."),
    Key("slower", "minus", "-", "Slower", "Slow down simulated time."),
    Key("automatic_pace", "A", "A", "Automatic speed", "Slow down automatically during elections and rebalances."),
    Key("step", "full_stop", ".", "Step", "Run to the selected system's next change."),
    Key("step_back", "comma", ",", "Step back", "Go back one change, or one step in a walkthrough."),
    Key("jump_forth", "greater_than_sign", ">", "Forward", 'Go to the next fault or repair, or repeat "go next".'),
    Key("repeat", "R", "R", "Replay", "Replay the effects of your last action, step by step."),
    Key("present", "P", "P", "Present", "Presentation mode: pause at each outcome, and rewind one outcome at a time."),
    Key("branches", "b", "b", "Branches", "List branches. A command entered after rewinding starts one.", opens=True),
    Key("compare", "V", "V", "Compare", "Compare this branch with its parent, side by side.", opens=True),
    Key("breakpoints", "B", "B", "Breakpoints", "List, set and delete breakpoints.", opens=True),
    Key("run_on", "r", "r", "Continue", "Run at full speed to the next breakpoint."),
    # Other runs and tiles
    Key("what_if", "W", "W", "What if",
        "Replay your faults with different settings, such as cluster size, replication or timeouts.", opens=True),
    Key("home", "h", "h", "Home", "Go to the default dashboard, or back to an earlier run.", opens=True),
    Key("choose_tiles", "O", "O", "Tiles",
        "Choose which systems appear on the dashboard, such as Paxos or ZooKeeper.", opens=True),
    # Selecting
    Key("service", "v,shift+right", "v", "Next tile", "Select the next service, even if it has no tile yet."),
    Key("previous_service", "shift+left", "shift+left", "Previous tile",
        "Select the previous service.", is_listed=False),
    Key("back", "left", "left", "Previous", "Select the previous node, or the previous event on the timeline."),
    Key("select_next", "tab,j,down", "tab", "Next node", "Select the next node (also j)."),
    Key("select_previous", "shift+tab,k,up", "shift+tab", "Previous node", "Select the previous node (also k)."),
    *(_digit_key(number) for number in range(1, 10)),
    Key("next_item", "K", "K", "Next key", "Select the next key, partition or znode in a tile."),
    Key("next_pane", "right_square_bracket", "]", "Next pane", "Focus the next pane: tiles, events, timeline or node."),
    Key("next_tab", "0", "0", "Next tab", "Show the next tab below the tiles: What happened, Impact or Your requests."),
    Key("previous_pane", "left_square_bracket", "[", "Previous pane", "Focus the previous pane."),
    Key("out", "escape", "esc", "Out", "Exit the current menu, zoomed view, mode or tour.", is_listed=False),
    # Lessons and the tour
    Key("lesson_hint", "i", "i", "Hint", "In a lesson: show a hint for the goal."),
    Key("lesson_solution", "g", "g", "Solution", "In a lesson: show the solution."),
    Key("tutor", "t", "t", "Tour", "Start or leave the tour (a short tutorial), or show or hide the lesson."),
    # The application
    Key("theme", "T", "T", "Theme", "Switch between the dark, light and high-contrast themes."),
    Key("copy", "y", "y", "Copy", "Copy the focused pane or selected event to the clipboard."),
    Key("screenshot", "s", "s", "Screenshot", "Save a screenshot as an SVG file."),
    Key("save", "S", "S", "Save", hint("Save this run as a script in the current directory, and as a recording.",
        "Download this run and its script. Drop a file on the page to open it again.")),
    Key("palette", "ctrl+p", "ctrl+p", "Palette", "Search all actions by name.", opens=True, is_listed=False),
    Key("app.suspend_process", "ctrl+z", "ctrl+z", "Suspend",
        hint("Suspend to the shell. Run `fg` to return.", "This works only in a terminal.")),
    Key("leave", "q,ctrl+q", "q", "Quit", "Quit the playground."),
)  # fmt: skip
"""Every key of the dashboard."""

LESSON_KEYS: tuple[Key, ...] = (
    Key("onward", "enter", "enter", "Continue", "Continue (same as n), or type an answer."),
    Key("branches", "b", "b", "Back", 'Go back one scene. "page 3" in the console goes to an earlier page.'),
    Key("repeat", "R", "R", "Repeat", "Repeat the page, resetting the cluster to its expected state."),
    Key("commands", "X", "X", "Commands", "Show upcoming steps as commands or as descriptions."),
    # The argument of `read` is the distance to move. A distance of 9999 reaches the end of any page.
    Key("read(1)", "pagedown", "pgdn", "More", "Show the page's next scene (also space)."),
    Key("read(-1)", "pageup", "pgup", "Up", "Show the page's previous scene."),
    Key("read(-9999)", "home", "home", "Top", "Show the page's first scene."),
    Key("read(9999)", "end", "end", "End", "Show the page's last scene."),
    Key("practice", "Q", "Q", "Practice", "Answer practice questions about this lesson's system.", opens=True),
    Key("deeper", "Y", "Y", "Deeper", "At the end of a lesson: open the deeper lesson that builds on it."),
    Key("hunt", "Z", "Z", "Puzzle", "At the end of a lesson: open its bug hunt."),
)
"""Keys that exist only in a lesson, or mean something else there."""

BY_ACTION = {key.action: key for key in KEYS}
"""The default `Key` of each action outside a lesson."""

# ---------------------------------------------------------------- what the help and the footer show

FIRST_PAGE = {
    "Break and repair": {
        "kill": "Kill or restart the node",
        "freeze": "Pause or resume the node",
        "links": "Cut or slow down a link",
        "partition": "Partition the network",
        "heal": "Heal all links",
        "calm": "End all faults",
        "grow": "Add a node",
        "shrink": "Remove a node from the ring",
        "add_consumer": "Add a consumer",
        "more_load": "Raise the load",
    },
    "Understand": {
        "client_write": "Write a value as a client",
        "client_read": "Read it back",
        "client_key": "Which nodes hold my key?",
        "diagram": "Sequence diagram",
        "why": "Why did that happen?",
        "overview": "Report for the run so far",
        "what_if": "What if: other settings",
        "follow_write": "Follow one write",
        "zoom": "Zoom into a tile or node",
        "events": "Event log",
    },
    "Time": {
        "pause": "Pause or resume",
        "faster": "Faster",
        "slower": "Slower",
        "step": "Step to the next change",
        "jump_back": "Rewind to before the fault",
        "repeat": "Replay the last action",
        "present": "Present: stop at results",
    },
    "Navigate": {
        "forth": "Select a node",
        "service": "Select the next tile",
        "choose_tiles": "Show Paxos or ZooKeeper",
        "console": "Console: type a command",
        "library": "Lessons and scenarios",
        "save": "Save the run",
        "tutor": "Tour",
    },
}
"""The first page of the help: a short description of each main action, by heading. It must fit in 80 by 24 cells."""

FOOTER = (
    "forth",
    "kill",
    "partition",
    "links",
    "heal",
    "calm",
    "grow",
    "add_consumer",
    "client_write",
    "zoom",
    "repeat",
    "what_if",
    "overview",
    "jump_back",
    "library",
    "choose_tiles",
    "follow_write",
    "slower",
    "faster",
    "pause",
    "help",
    "leave",
)
"""The actions that the footer can show, from left to right."""

OPTIONAL = (
    "follow_write",
    "slower",
    "faster",
    "add_consumer",
    "jump_back",
    "calm",
    "overview",
    "zoom",
    "choose_tiles",
    "library",
    "forth",
    "grow",
    "repeat",
    "client_write",
    "links",
    "partition",
)
"""The actions that the footer drops, in this order, until the others fit into one row."""

LECTURE_FOOTER = {"pause": "", "service": "Next system", "help": ""}
"""The actions that follow a system's own on the lecture screen, each with its label or "" for the usual one."""

SHORT_LABELS = {"forth": "Pick", "links": "Link", "grow": "Add", "library": "Lessons"}
"""The labels that the footer uses for some actions, because they are shorter or easier to recognize."""

LONGEST_LABELS = {"kill": "Restart", "zoom": "Zoom", "pause": "Resume"}
"""The longest label of each action whose label changes. The footer keeps room for these, so that no key moves."""


# ---------------------------------------------------------------- the user's own keys


def rebound(wanted: Mapping[str, str]) -> tuple[Key, ...]:
    """Return `KEYS` with the user's keys in place of the defaults.

    `wanted` maps an action to its keys, separated by commas. A user's key takes precedence over a default, so that a
    release can add keys without breaking existing settings. Raises BadInput for an unknown action or key, or for a key
    that is bound to two actions.
    """
    custom = {action: _rebind(_default_key(action), text) for action, text in wanted.items()}
    taken = _actions_by_key(custom.values())

    keys = []
    for default in BY_ACTION.values():
        if default.action in custom:
            keys.append(custom[default.action])
        else:
            keys.append(_without_taken_keys(default, taken))
    return tuple(keys)


def _default_key(action: str) -> Key:
    """Return the default `Key` of an action that the user has named. Raises BadInput if the action is unknown."""
    if action in BY_ACTION:
        return BY_ACTION[action]
    advice = nearest(action, BY_ACTION)
    if not advice:
        advice = "; valid actions: " + ", ".join(BY_ACTION)
    raise BadInput(f'unknown action "{action}"{advice}')


def _rebind(key: Key, text: str) -> Key:
    """Return a copy of `key` that is bound to the comma-separated keys in `text`."""
    if text == ",":  # A lone comma is the comma key, not a separator.
        text = "comma"
    names = [name.strip() for name in text.split(",")]
    textual_names = [_textual_name(name) for name in names]
    return replace(key, keys=",".join(textual_names), shown=names[0])


def _actions_by_key(keys: Iterable[Key]) -> dict[str, str]:
    """Map the name of each key to its action. Raises BadInput if two actions share a key."""
    actions: dict[str, str] = {}
    for key in keys:
        for name in key.keys.split(","):
            owner = actions.setdefault(name, key.action)
            if owner != key.action:
                raise BadInput(f'"{name}" is bound to both {owner} and {key.action}; rebind one of them')
    return actions


def _without_taken_keys(key: Key, taken: Container[str]) -> Key:
    """Remove the `taken` keys from an action's defaults. An action that loses all its keys stays in the palette."""
    names = key.keys.split(",")
    remaining = [name for name in names if name not in taken]
    if not remaining:
        return replace(key, keys="", shown="no key")

    keeps_first_key = remaining[0] == names[0]
    shown = key.shown if keeps_first_key else format_key(remaining[0])
    return replace(key, keys=",".join(remaining), shown=shown)


def _textual_name(name: str) -> str:
    """Return Textual's name for a key, such as "question_mark" for "?". Raises BadInput if the key is unknown."""
    known_names = ["comma", *(key.value for key in Keys)]
    is_character = len(name) == 1 and name.isprintable()
    if name not in known_names and not is_character:
        raise BadInput(f'unknown key "{name}"{nearest(name, known_names)}')

    # Textual normalizes the name when it builds a binding, so build one with an empty action.
    bindings = Binding.make_bindings([(name, "")])
    return next(iter(bindings)).key
