"""The files of a program, which outlast its life because they are kept on the node's simulated disk.

The program works in a real temporary folder. Whenever it waits, what has changed there is saved, and the packets that
it sent wait for that sync. So every write counts as followed by `fsync`.
"""

from pathlib import Path
from shutil import rmtree
from tempfile import mkdtemp

from algorithms.machine import Erase, Record, Save, Saved

FOLDER = "{folder}"
"""What stands for the folder in a command line."""


class File(Record, frozen=True):
    """A cell that holds a file. Its name is the file's path in the folder, after a slash."""

    content: bytes


class Folder:
    """The folder of one life, with the files that earlier lives have `saved`."""

    def __init__(self, saved: Saved) -> None:
        self.path = Path(mkdtemp(prefix="playground-node-"))
        self._files = {cell.name: cell.value for cell in saved.cells if isinstance(cell.value, File)}
        for name, file in self._files.items():
            path = self.path / name.removeprefix("/")
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(file.content)

    def changes(self) -> list[Save | Erase]:
        """The writes that bring the disk up to date."""
        paths = (each for each in sorted(self.path.rglob("*")) if each.is_file())
        before = self._files
        self._files = {f"/{file.relative_to(self.path).as_posix()}": File(file.read_bytes()) for file in paths}
        saves = (Save(name, file) for name, file in self._files.items() if before.get(name) != file)
        return [*saves, *(Erase(name) for name in before if name not in self._files)]

    def remove(self) -> None:
        """Remove the real folder."""
        rmtree(self.path, ignore_errors=True)
