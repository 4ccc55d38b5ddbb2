"""A script reaches nothing outside Redis, and is stopped at the same step in every run."""

import hashlib
import pickle
from pathlib import Path

import pytest
from helpers.whole_redis import Cluster

from playground.io.errors import BadInput
from playground.protocols.redis_server import process

STEPS, MEMORY = "-ERR the script was stopped after 20,000,000 steps", "-ERR the script was stopped at 64 MiB"


@pytest.fixture(scope="module")
def redis():
    return Cluster().connect()


@pytest.mark.parametrize(
    "name",
    ["os", "io", "python", "debug", "package", "require", "dofile", "loadfile", "load", "getfenv", "setfenv", "module"],
)
def test_a_script_has_no_way_out_under_any_name(redis, name):
    for script in (f"return {name}", f"return _G.{name}", f"return loadstring('return {name}')()"):
        assert f"nonexistent global variable '{name}'" in redis("EVAL", script, 0)
    assert redis("EVAL", f"return type(rawget(_G, '{name}'))", 0) == b"nil"
    library = f"#!lua name=probe\nredis.register_function('probe', function() return {name} end)"
    assert redis("FUNCTION", "LOAD", "REPLACE", library) == b"probe"
    assert "nonexistent global variable" in redis("FCALL probe 0")


@pytest.mark.parametrize(
    "value",
    [
        "redis.call",
        "cjson.decode",
        "select(2, pcall(redis.call, 'nonsense'))",
        "select(2, pcall(cjson.decode, '{'))",
        "select(2, pcall(struct.pack, 'i', {}))",
        "select(2, pcall(cmsgpack.unpack, '\\193'))",
        "select(2, xpcall(function() bit.band() end, function(error) return error end))",
        "getmetatable('')",
        "getmetatable(redis)",
    ],
)
def test_no_object_of_python_reaches_a_script(redis, value):
    assert redis("EVAL", f"return type({value})", 0) in (b"function", b"string", b"boolean")


def test_the_only_userdata_is_the_null_of_json_and_it_has_nothing_inside(redis):
    assert "attempt to index" in redis("EVAL", "return cjson.null.__class__", 0)
    extension = "return cmsgpack.unpack('\\212\\001\\000')"  # Python makes an object of it.
    assert redis("EVAL", f"return ((function() {extension} end)()) == cjson.null", 0) == 1


def test_bytecode_is_neither_made_nor_loaded(redis):
    assert redis("EVAL", "return type(string.dump) .. type(('').dump)", 0) == b"nilnil"
    assert redis("EVAL", "return select(2, loadstring('\\27Lua'))", 0) == b"bytecode cannot be loaded"
    assert "bytecode cannot be loaded" in redis("EVAL", b"\x1bLuaQ\x00", 0)


@pytest.mark.parametrize(
    "change", ["x = 1", "string.len = nil", "rawset(_G, 'x', 1)", "table.insert(math, 1)", "redis.call = 1"]
)
def test_a_script_leaves_nothing_behind_for_the_next(redis, change):
    assert "readonly table" in redis("EVAL", change, 0)


@pytest.mark.slow
@pytest.mark.parametrize(
    "script",
    [
        "while true do end",
        "while true do pcall(function() while true do end end) end",
        "xpcall(function() while true do end end, function() while true do end end)",
        "while true do coroutine.resume(coroutine.create(function() while true do end end)) end",
        "coroutine.wrap(function() while true do end end)()",
        "table.sort({1, 2, 3}, function() while true do end end)",
        "return ('').rep('', 2 ^ 31 - 1)",
        "local big = ('x'):rep(2 ^ 20) for i = 1, 1e9 do local copy = i .. big end",
        "local big = ('x'):rep(2 ^ 20) while true do redis.sha1hex(big) end",
    ],
)
def test_a_script_that_never_ends_is_stopped(redis, script):
    assert redis("EVAL", script, 0).startswith(STEPS)
    assert redis("EVAL", "return 1", 0) == 1


def test_a_library_that_never_ends_is_stopped(redis):
    assert redis("FUNCTION", "LOAD", "#!lua name=spin\nwhile true do end").startswith(STEPS)


@pytest.mark.slow
@pytest.mark.parametrize("script", ["local s = 'x' while true do s = s .. s end", "return ('x' .. 1):rep(2 ^ 27)"])
def test_a_script_that_eats_memory_is_stopped(redis, script):
    assert redis("EVAL", script, 0).startswith(MEMORY)
    assert redis("EVAL", "return #('x'):rep(2 ^ 20)", 0) == 1 << 20


@pytest.mark.slow
@pytest.mark.parametrize(
    "script",
    [
        "for i = 1, 200 do t[i] = redis.call('GETRANGE', 'big', i, -1) end",
        "for i = 1, 200 do t[i] = {redis.pcall('GETRANGE', 'big', i, -1)} end",
        "for i = 1, 200 do t[i] = struct.pack('i900000', i) end",
        "for i = 1, 72 do t[i] = i .. big end"
        " for i = 1, 1e6 do t = {t, cjson.decode('[[],[],[]]'), cmsgpack.pack({{}, {i}})} end",
    ],
)
def test_a_script_that_fills_the_memory_with_results_of_calls_gets_an_error_and_the_server_goes_on(redis, script):
    """A real Redis has no limit here. It serves the script, or refuses its writes by maxmemory."""
    redis("SETRANGE big 900000 x")
    assert redis("EVAL", f"local t, big = {{}}, ('x'):rep(900000) {script}", 0).startswith(MEMORY)
    assert redis("EVAL", f"return #ARGV[1] -- {script}", 0, "y" * 9_000) == 9_000


def test_a_result_runs_no_code_and_cannot_be_endless(redis):
    assert redis("EVAL", "return setmetatable({}, {__index = function() while true do end end})", 0) == []
    assert "stack limit" in redis("EVAL", "local t = {} t[1] = t return t", 0)
    assert "stack limit" in redis("EVAL", "local t = {('x'):rep(2 ^ 20)} for i = 1, 60 do t = {t, t} end return t", 0)


@pytest.mark.slow
def test_a_script_is_stopped_at_the_same_step_in_every_process():
    script = "while true do for i = 1, 50000 do local t = {i} end redis.call('INCR', 'rounds') end"
    rounds = []
    for _ in range(2):
        redis = Cluster().connect()
        assert redis("EVAL", script, 0).startswith(STEPS)
        rounds.append((redis("GET rounds"), redis("EVAL", "return tostring({}) .. math.random(1e9)", 0)))
    assert rounds[0] == rounds[1]
    assert int(rounds[0][0]) > 1


@pytest.mark.slow
def test_a_pattern_that_backtracks_ends_the_run_with_a_sentence(monkeypatch):
    monkeypatch.setattr(process, "CPU_TIME_LIMIT", 0.3)
    with pytest.raises(BadInput, match=r"Redis on n1 has spent 0\.3 s on one command"):
        Cluster().connect()("EVAL", "return ('a'):rep(99):find(('a*'):rep(30) .. 'b')", 0)


class Planted:
    def __init__(self, path):
        self.path = path

    def __reduce__(self):
        return Path.touch, (self.path,)


def test_no_command_runs_code_or_touches_a_file(redis, tmp_path):
    body = pickle.dumps(Planted(tmp_path / "mark"))
    assert redis("RESTORE", "planted", 0, hashlib.sha1(body).digest() + body).startswith("-ERR DUMP payload")
    redis("CONFIG", "SET", "aclfile", str(tmp_path / "mark"))
    assert redis("ACL SAVE").startswith("-ERR unknown command")
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize(
    "write", ["SET k v", "RPUSH k v", "SADD k v", "HSET k f v", "ZADD k 1 v", "XADD k * f v", "PFADD k v"]
)
def test_a_value_of_each_type_is_still_restored(redis, write):
    redis("DEL k copy"), redis(write)
    assert redis("RESTORE", "copy", 0, redis("DUMP k")) == b"OK"
    assert redis("TYPE copy") == redis("TYPE k")
