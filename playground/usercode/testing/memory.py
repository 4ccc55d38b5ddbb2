"""Remembers the last failure of each test in the user's own folder, so that the next test can try it first."""

import os
from contextlib import suppress
from hashlib import blake2b

import msgspec

from playground.io import replace, state_folder
from playground.usercode.testing.options import OF_THE_CODE, Options
from playground.usercode.testing.recipe import Recipe, decode_recipe, flags_of
from playground.usercode.testing.retrial import Retrial


class Memory:
    """A test is the same if its folder, its code and its flags are. It is a cache, so its errors are passed over."""

    def __init__(self, options: Options) -> None:
        code = {name: getattr(options, name) for name in OF_THE_CODE}
        code["programs"] = [os.path.abspath(line) if os.path.isfile(line) else line for line in options.programs]
        key = blake2b(ascii((os.getcwd(), code, flags_of(options))).encode(), digest_size=8).hexdigest()
        self._path = state_folder() / "earlier" / f"{key}.json"

    def recall(self) -> Retrial | None:
        try:
            encoded, was_gone = msgspec.json.decode(self._path.read_bytes(), type=tuple[msgspec.Raw, bool])
            recipe = decode_recipe(bytes(encoded))
        except OSError, msgspec.DecodeError:
            return None
        return Retrial(recipe, was_gone=was_gone)

    def keep(self, recipe: Recipe, is_gone: bool = False) -> None:
        """One that is gone stays, because the next edit may bring it back."""
        with suppress(OSError):
            self._path.parent.mkdir(parents=True, exist_ok=True)
            replace(str(self._path), msgspec.json.encode((recipe, is_gone)), private=True)
