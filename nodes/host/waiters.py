"""The tasks that wait for the world, and what they wait for."""

from __future__ import annotations

import trio
from outcome import Value
from trio.lowlevel import Abort, Task


class Stuck(Exception):
    """Raised when virtual time hangs: nothing is planned, or no task was woken for too long. It lists all tasks."""


class WaitingRoom:
    """Tasks that wait for a key: the id of a request, or a negative key from `new_key`."""

    def __init__(self) -> None:
        self._tasks: dict[int, tuple[Task, str]] = {}
        self._keys = 0

    def new_key(self) -> int:
        """A new key, which is no request's id."""
        self._keys -= 1
        return self._keys

    async def wait(self, key: int, what: str) -> None:
        """Wait until `wake(key)` is called. `what` describes that in a report."""
        self._tasks[key] = trio.lowlevel.current_task(), what

        def abort(_: object) -> Abort:
            del self._tasks[key]
            return Abort.SUCCEEDED

        await trio.lowlevel.wait_task_rescheduled(abort)

    def wake(self, key: int) -> bool:
        """Wake the task that waits for `key`. Returns False if there is none, perhaps because it was cancelled."""
        waiter = self._tasks.pop(key, None)
        if waiter is not None:
            trio.lowlevel.reschedule(waiter[0], Value(None))
        return waiter is not None

    def report(self) -> str:
        """All tasks except the host's own, each with what it waits for and where."""
        known = {id(task): what for task, what in self._tasks.values()}
        root = trio.lowlevel.current_root_task()
        tasks = _below(root) if root else []
        lines = [f"  {task.name} waits {known.get(id(task)) or _where(task)}" for task in tasks if _is_users(task)]
        return "\n".join(lines) or "  no task of yours"


def _below(task: Task) -> list[Task]:
    children = [child for nursery in task.child_nurseries for child in sorted(nursery.child_tasks, key=_name)]
    return [task, *(descendant for child in children for descendant in _below(child))]


def _name(task: Task) -> str:
    return task.name


def _is_users(task: Task) -> bool:
    return not task.name.startswith(("nodes.host.", "trio.", "<"))


def _where(task: Task) -> str:
    frames = [frame for frame, _ in task.iter_await_frames() if "/trio/" not in frame.f_code.co_filename]
    if not frames:
        return "somewhere in Trio"
    code = frames[-1].f_code
    return f"in {code.co_qualname} ({code.co_filename.rsplit('/', 1)[-1]}, line {frames[-1].f_lineno})"
