"""Runs scripts in `sandbox.lua`, and carries values across its border.

fakeredis has scripts too, but gives them `os`, `io` and Python itself, and no limits. Here no Python object enters Lua,
and Python never runs a script's code, not even a metamethod: only inside `run` are its steps counted.

Lua must never run out of memory while Python passes it a value: its error would jump over lupa's frames, and the
process would hang or abort. So the limit holds only while Lua's own code runs.
"""

import hashlib
import random
from collections.abc import Callable
from functools import cached_property
from pathlib import Path
from typing import Any, NamedTuple, NoReturn

from fakeredis._helpers import SimpleError, SimpleString
from fakeredis.commands_mixins._lua_functions import FUNCTION_FLAGS, FunctionLibrary, FunctionsEngine, LuaFunction
from lupa import lua51

from playground.protocols.redis_server.engine.lua_libraries import FUNCTIONS, NULL
from playground.protocols.redis_server.engine.replies import double
from playground.protocols.redis_server.script_limits import DEEPEST, MOST_SCRIPT_MEMORY, MOST_STEPS

MEMORY_AT_THE_BORDER = 8 * MOST_SCRIPT_MEMORY
"""The limit while Python passes values. It has room for all that `MOST_STEPS` lets one call pass."""
CALL_STEPS = 200
"""What a call of Python costs."""
VALUE_STEPS = 10
"""What each value that crosses the border costs."""
BYTES_PER_STEP = 4
"""A string costs one more step for so many bytes."""
WRITES_REMAIN = "its writes so far remain"
SOURCE = Path(__file__).with_name("sandbox.lua").read_bytes()

Call = Callable[[list[bytes], int], Any]
"""Carries out a command for a script that speaks this version of RESP. An error is returned, not raised."""


def _no_attribute(*arguments: object) -> NoReturn:
    raise AttributeError("a script cannot use Python's objects")


class Lua:
    """One interpreter. Methods raise SimpleError with the reply for the client."""

    def __init__(self) -> None:
        self._runtime: Any = lua51.LuaRuntime(
            encoding=None,
            register_eval=False,
            register_builtins=False,
            unpack_returned_tuples=True,
            attribute_filter=_no_attribute,
            max_memory=MEMORY_AT_THE_BORDER,
        )
        self._null = self._runtime.eval("newproxy()")
        self._compile, self._run, self._run_library = self._runtime.execute(
            SOURCE, self._outside, self._confine, self._null, MOST_STEPS, name="=sandbox"
        )
        self._call: Call | None = None
        self._protocol = 2
        self._steps = 0
        FUNCTIONS[b"math.randomseed"](random.getrandbits(32))

    def compile(self, source: bytes, is_library: bool = False) -> Any:
        chunk, mistake = self._compile(source, b"@user_function" if is_library else b"@user_script")
        if chunk is None:
            what = "function" if is_library else "script (new function)"
            raise SimpleError(f"ERR Error compiling {what}: {mistake.decode(errors='replace')}")
        return chunk

    def run(self, chunk: Any, name: str, keys: list[bytes], rest: list[bytes], call: Call, is_function: bool) -> Any:
        """The reply of a script or a function. Errors call it `name`."""
        self._call = call
        self._protocol = 2
        self._steps = 0
        try:
            outcome, result, line = self._run(chunk, self._to_lua(keys), self._to_lua(rest), is_function)
        except MemoryError:
            outcome = b"error"
            result = b"not enough memory"
            line = 0
        finally:
            self._call = None
        place = f" script: {name}, on @user_{'function' if is_function else 'script'}:{line}."
        self._raise_unless_ok(outcome, result, place)
        return _as_reply(self._plain(result))

    def functions_of(self, library: bytes) -> list[tuple[list[Any], Any]]:
        """Run a library. For each function that it registers: its name, description and flags, and its code."""
        outcome, result, _ = self._run_library(self.compile(library, is_library=True))
        self._raise_unless_ok(outcome, result, "")
        return [(self._plain(each[1]), each[2]) for each in result.values()]

    def _raise_unless_ok(self, outcome: bytes, error: Any, place: str) -> None:
        if outcome == b"stopped":
            raise SimpleError(f"ERR the script was stopped after {MOST_STEPS:,} steps; {WRITES_REMAIN}")
        if outcome == b"ok":
            return
        match self._plain(error):
            case b"not enough memory":
                raise SimpleError(f"ERR the script was stopped at {MOST_SCRIPT_MEMORY >> 20} MiB; {WRITES_REMAIN}")
            case {b"err": bytes(text)}:
                raise SimpleError(f"{text.decode(errors='replace')}{place}")
            case bytes(text):
                raise SimpleError(f"ERR {text.decode(errors='replace')}{place}")
        raise SimpleError(f"ERR unknown error{place}")

    # ------------------------------------------------------------ calls from a script

    def _confine(self, is_lua_next: bool) -> bool:
        """Set the limit on memory for the side that runs next. Returns whether the scripts are within their own."""
        self._runtime.set_max_memory(MOST_SCRIPT_MEMORY if is_lua_next else MEMORY_AT_THE_BORDER)
        return not is_lua_next or bool(self._runtime.get_memory_used() < MOST_SCRIPT_MEMORY)

    def _outside(self, name: bytes, *arguments: Any) -> tuple[Any, ...]:
        """The steps that the call has cost, whether it has succeeded, and its results or its error.

        An exception must not get through, because lupa would hand it to the script as an object.
        """
        self._steps = CALL_STEPS
        try:
            result = self._dispatch(name, [self._to_python(argument, 0) for argument in arguments])
            values = [self._to_lua(each) for each in (result if type(result) is tuple else (result,))]
        except SimpleError as error:
            return self._steps, False, self._runtime.table_from({b"err": error.value.encode(errors="replace")})
        except MemoryError, lua51.LuaMemoryError:
            return self._steps, False, b"not enough memory"
        except Exception as error:
            # The text of Python's own errors differs between its versions, and a reply is part of the digest.
            is_ours = type(error) is ValueError and str(error).startswith(("Cannot serialise", "data string"))
            return self._steps, False, str(error).encode() if is_ours else b"bad argument to %b" % name
        return self._steps, True, *values

    def _dispatch(self, name: bytes, arguments: list[Any]) -> Any:
        if name == b"redis.setresp":
            if arguments not in ([2], [3]):
                raise SimpleError("ERR RESP version must be 2 or 3.")
            self._protocol = arguments[0]
            return None
        if name not in (b"redis.call", b"redis.pcall"):
            return FUNCTIONS[name](*arguments)
        reply = self._command(arguments)
        if isinstance(reply, SimpleError) and name == b"redis.call":
            raise reply
        return _as_value(reply, self._protocol)

    def _command(self, arguments: list[Any]) -> Any:
        if self._call is None:
            return SimpleError("ERR a library cannot run commands while it is loaded")
        if not arguments:
            return SimpleError("ERR Please specify at least one argument for this redis lib call")
        if any(type(argument) not in (bytes, int, float) for argument in arguments):
            return SimpleError("ERR Lua redis lib command arguments must be strings or integers")
        return self._call(
            [argument if type(argument) is bytes else b"%.17g" % argument for argument in arguments], self._protocol
        )

    # ------------------------------------------------------------ the border

    def _plain(self, value: Any) -> Any:
        self._steps = 0
        return self._to_python(value, 0)

    def _count(self, value: Any, depth: int) -> None:
        """A table that contains another twice, forty levels deep, is small in Lua and endless here."""
        self._steps += VALUE_STEPS + (len(value) // BYTES_PER_STEP if type(value) is bytes else 0)
        if depth > DEEPEST or self._steps > MOST_STEPS:
            raise SimpleError("ERR reached lua stack limit")

    def _to_python(self, value: Any, depth: int) -> Any:
        self._count(value, depth)
        kind = lua51.lua_type(value)
        if kind is None:
            return value
        if kind != "table":
            return NULL
        items = {key: self._to_python(each, depth + 1) for key, each in value.items() if not lua51.lua_type(key)}
        is_list = all(type(key) is int and 1 <= key <= len(items) for key in items)
        return [items[key + 1] for key in range(len(items))] if is_list else items

    def _to_lua(self, value: Any, depth: int = 0) -> Any:
        self._steps += VALUE_STEPS + (len(value) // BYTES_PER_STEP if type(value) is bytes else 0)
        if self._steps > MOST_STEPS:
            raise MemoryError  # The script is stopped anyway, for the steps.
        if value is None or type(value) in (bytes, bool, float):
            return value
        if type(value) is int:
            return float(value)
        if depth > DEEPEST:
            raise SimpleError("ERR reached lua stack limit")
        if type(value) is list:
            return self._runtime.table_from([self._to_lua(each, depth + 1) for each in value])
        if type(value) is dict:
            pairs = ((self._to_lua(key, depth + 1), self._to_lua(each, depth + 1)) for key, each in value.items())
            return self._runtime.table_from(dict(pairs))
        return self._null


def _as_value(reply: Any, protocol: int) -> Any:
    """What a script gets for the reply of a command."""
    match reply:
        case None:
            return False if protocol == 2 else None
        case SimpleString():
            return {b"ok": reply.value}
        case SimpleError():
            return {b"err": reply.value.encode(errors="replace")}
        case str():
            return reply.encode()
        case float():
            return double(reply) if protocol == 2 else {b"double": reply}
        case dict() if protocol == 3:
            return {b"map": {_as_value(key, protocol): _as_value(each, protocol) for key, each in reply.items()}}
        case dict():
            return [_as_value(each, protocol) for pair in reply.items() for each in pair]
        case list() | tuple():
            return [_as_value(each, protocol) for each in reply]
    return reply if isinstance(reply, bytes) else int(reply)


def _as_reply(value: Any) -> Any:
    """What a client gets for the result of a script."""
    match value:
        case bytes():
            return value
        case bool():
            return 1 if value else None
        case int() | float():
            return int(value) if abs(value) < 1 << 63 else -(1 << 63)
        case list():
            return [_as_reply(each) for each in value]
        case {b"err": bytes(text)}:
            return SimpleError(text.decode(errors="replace"))
        case {b"ok": bytes(text)}:
            return SimpleString(text)
        case {b"double": int(number) | float(number)}:
            return float(number)
        case {b"map": dict(pairs)}:
            return {_as_reply(key): _as_reply(each) for key, each in pairs.items()}
        case dict():  # An array ends at its first hole.
            length = next(key for key in range(len(value) + 1) if key + 1 not in value)
            return [_as_reply(value[key + 1]) for key in range(length)]
    return None


NO_WRITES = b"no-writes"


class Script(NamedTuple):
    chunk: Any
    is_read_only: bool


class Scripts(FunctionsEngine):
    """A server's script cache, which a restart empties, and its libraries of functions, which are part of its data.

    fakeredis keeps the list of libraries. Their code runs in our sandbox.
    """

    def __init__(self) -> None:
        self.libraries = {}
        self.cache: dict[bytes, Script] = {}

    @cached_property
    def lua(self) -> Lua:
        return Lua()

    def add(self, source: bytes) -> bytes:
        """Compile a script, and return its name."""
        name = hashlib.sha1(source).hexdigest().encode()
        if name not in self.cache:
            header = source.partition(b"\n")[0] if source.startswith(b"#!lua") else b""
            self.cache[name] = Script(self.lua.compile(source[len(header) :]), NO_WRITES in header)
        return name

    def _create_library(self, name: bytes, code: bytes, body: bytes) -> FunctionLibrary:
        functions = {}
        for (own_name, description, flags), callback in self.lua.functions_of(body):
            if not isinstance(flags, list) or any(flag not in FUNCTION_FLAGS for flag in flags):
                raise SimpleError("ERR Error registering functions: ERR unknown flag given")
            if own_name in functions:
                raise SimpleError("ERR Error registering functions: ERR Function already exists in the library")
            text = description if isinstance(description, bytes) else None
            functions[own_name] = LuaFunction(own_name, callback, text, flags)
        if not functions:
            raise SimpleError("ERR No functions registered")
        return FunctionLibrary(name, code, functions)
