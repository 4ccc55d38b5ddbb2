-- The world of a script. This file runs once, with all of Lua 5.1; a script gets only what is copied into `globals`.
--
-- `outside(name, ...)` and `confine(is_lua_next)` are the only Python objects here. They stay upvalues, which a script
-- cannot read without the library `debug`, and they return only Lua's own values. A script runs in a coroutine whose
-- hook counts its steps.

local outside, confine, null, most_steps = ...
local sethook, getinfo = debug.sethook, debug.getinfo
local create, resume = coroutine.create, coroutine.resume

-- ---------------------------------------------------------------- the budget

local STEPS_PER_LOOK = 100
local left = 0

local function charge(steps)
  left = left - steps
  if left < 0 then error("out of steps", 0) end
end

local function hook() charge(STEPS_PER_LOOK) end

local function counted_thread(body)
  local thread = create(body)
  sethook(thread, hook, "", STEPS_PER_LOOK)
  return thread
end

-- One instruction can copy megabytes. That makes the collector run, so each of its cycles costs steps too.
local function count_next_collection()
  getmetatable(newproxy(true)).__gc = function()
    left = left - 16 * gcinfo()
    count_next_collection()
  end
end
count_next_collection()

-- Whatever catches an error must not let a script outlive its budget.
local function caught(ok, first, ...)
  charge(0)
  if not ok and type(first) == "table" and type(rawget(first, "err")) == "string" then
    return false, rawget(first, "err")
  end
  return ok, first, ...
end

local function unwrapped(ok, ...)
  if not ok then error((...), 0) end
  return ...
end

-- ---------------------------------------------------------------- what a script sees

local protected = {}

local function refuse_change() error("Attempt to modify a readonly table", 2) end

local function read_only(index)
  local view = setmetatable({}, {__index = index, __newindex = refuse_change, __metatable = false})
  protected[view] = true
  return view
end

local function returned(steps, ...)
  local fits = confine(true)
  charge(steps)
  if not fits then error("not enough memory", 0) end
  return unwrapped(...)
end

local function library(prefix, names, fields)
  for name in string.gmatch(names, "%S+") do
    local full = prefix .. "." .. name
    fields[name] = function(...)
      confine(false)
      return returned(outside(full, ...))
    end
  end
  return fields
end

local globals = {}
local environment = read_only(function(_, name)
  local value = globals[name]
  if value == nil then
    error("Script attempted to access nonexistent global variable '" .. globals.tostring(name) .. "'", 2)
  end
  return value
end)

local function compile(source, name)
  -- Lua 5.1 does not verify bytecode, which can therefore read and write any memory.
  if string.byte(source, 1) == 27 then return nil, "bytecode cannot be loaded" end
  local chunk, mistake = loadstring(source, name)
  return chunk and setfenv(chunk, environment), mistake
end

for name in string.gmatch([[_VERSION assert error gcinfo getmetatable ipairs next pairs rawequal rawget select
    setmetatable tonumber type unpack]], "%S+") do
  globals[name] = _G[name]
end
globals._G = environment
globals.loadstring = compile

function globals.pcall(...) return caught(pcall(...)) end

-- The real function would run the handler inside the hook that has raised the error, where no steps are counted.
function globals.xpcall(body, handler)
  local function handled(ok, ...)
    charge(0)
    if ok then return true, ... end
    return false, (select(2, caught(pcall(handler, (...)))))
  end
  return handled(pcall(body))
end

function globals.rawset(target, key, value)
  if protected[target] then refuse_change() end
  return rawset(target, key, value)
end

function globals.collectgarbage(option)
  return option == "count" and collectgarbage("count") or 0
end

-- An address would differ from one process to the next.
local numbers, named = nil, 0
function globals.tostring(value)
  local text, kind = tostring(value), type(value)
  if kind == "string" or type(text) ~= "string" or not string.find(text, "^" .. kind .. ": %x") then return text end
  if not numbers[value] then
    named = named + 1
    numbers[value] = named
  end
  return string.format("%s: 0x%08x", kind, numbers[value])
end

local rep = string.rep
function string.rep(text, count)
  charge(math.max(0, tonumber(count) or 0) / 16)
  return rep(text, count)
end
string.dump = nil
getmetatable("").__metatable = false

-- `table.concat` and `string.gsub` are safe, but `table.insert` and `table.sort` write past a metatable.
for name in string.gmatch("insert remove sort", "%S+") do
  local real = table[name]
  table[name] = function(target, ...)
    if protected[target] then refuse_change() end
    return real(target, ...)
  end
end

local registered
local redis = library("redis", "call pcall setresp sha1hex", {
  LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3,
  REPL_NONE = 0, REPL_AOF = 1, REPL_SLAVE = 2, REPL_REPLICA = 2, REPL_ALL = 3,
  REDIS_VERSION = "7.4.0", REDIS_VERSION_NUM = 0x070400,
  log = function() end,
  set_repl = function() end,
  replicate_commands = function() return true end,
  status_reply = function(text) return {ok = text} end,
  error_reply = function(text)
    text = string.gsub(text, "^-", "")
    return {err = string.find(text, " ") and text or "ERR " .. text}
  end,
  register_function = function(first, callback)
    if not registered then error("redis.register_function can only be called on FUNCTION LOAD command", 0) end
    local given = type(first) == "table" and first or {function_name = first, callback = callback}
    if type(given.function_name) ~= "string" or type(given.callback) ~= "function" then
      error("redis.register_function needs a name and a function", 0)
    end
    local details = {given.function_name, given.description or false, given.flags or {}}
    registered[#registered + 1] = {details, given.callback}
  end,
})

for name, fields in pairs({
  redis = redis,
  string = string,
  table = table,
  math = library("math", "random randomseed", math),
  bit = library("bit", "tobit tohex bnot band bor bxor lshift rshift arshift rol ror bswap", {}),
  struct = library("struct", "pack unpack size", {}),
  cjson = library("cjson", "encode decode", {null = null}),
  cmsgpack = library("cmsgpack", "pack unpack", {}),
  coroutine = {
    create = counted_thread,
    resume = function(...) return caught(resume(...)) end,
    wrap = function(body)
      local thread = counted_thread(body)
      return function(...) return unwrapped(resume(thread, ...)) end
    end,
    running = coroutine.running,
    status = coroutine.status,
    yield = coroutine.yield,
  },
}) do
  globals[name] = read_only(fields)
end

-- ---------------------------------------------------------------- what the engine calls

local function line_in(thread)
  for level = 0, 20 do
    local frame = getinfo(thread, level, "Sl")
    if not frame then break end
    if string.find(frame.source, "^@user_") then return frame.currentline end
  end
  return 1
end

-- Lua 5.1 does not collect when it runs out of memory.
local function make_room()
  if gcinfo() > 4096 then collectgarbage() end
end

local function compile_confined(source, name)
  make_room()
  confine(true)
  local ok, chunk, mistake = pcall(compile, source, name)
  confine(false)
  if ok then return chunk, mistake end
  return nil, chunk
end

-- Returns "ok" and the result, "error" with the error and its line, or "stopped".
local function run(body, keys, arguments, is_function)
  make_room()
  local thread = counted_thread(body)
  left, numbers, named = most_steps, {}, 0
  local ok, result
  if is_function then
    globals.KEYS, globals.ARGV = nil, nil
    confine(true)
    ok, result = resume(thread, keys, arguments)
  else
    globals.KEYS, globals.ARGV = keys, arguments
    confine(true)
    ok, result = resume(thread)
  end
  confine(false)
  globals.KEYS, globals.ARGV, numbers = nil, nil, nil
  sethook(thread)
  if left < 0 then return "stopped", nil, 0 end
  if ok then return "ok", result, 0 end
  return "error", result, line_in(thread)
end

local function run_library(body)
  registered = {}
  local outcome, result, line = run(body, nil, nil, true)
  local functions = registered
  registered = nil
  return outcome, outcome == "ok" and functions or result, line
end

return compile_confined, run, run_library
