-- What Redis' scripts find around them, as far as the engine does not bring it: this runs once, before the globals are locked, and
-- the memory that it leaves behind is what every script starts from. The last function is all that the host ever calls: the first
-- time it compiles what the host has, which is kept with the memory, and the next time it runs that.
--
-- Errors: redis.call raises strings with a byte 1 before the text, and some of the engine's own errors are codes. Redis raises
-- tables {err = text} there. `redisError` turns the one into the other wherever a script could see it.
--#if 64-bit
--
-- Lines between `--#if` and `--#end` are for one variant of the engine (variants.ts). The 32-bit variant must keep its text and line numbers.
--#end

local host, log, sha1hex = redis.pcall, redis.log, redis.sha1hex
local rawpcall, rawxpcall, rawresume, error, type, select = pcall, xpcall, coroutine.resume, error, type, select
local find, gsub, match, sub = string.find, string.gsub, string.match, string.sub
local floor, lower, tonumber, tostring = math.floor, string.lower, tonumber, tostring
local rawget, getmetatable, load, next = rawget, getmetatable, load, next
local unpack, collectgarbage = unpack, collectgarbage

--#if 64-bit-7.4-direct
-- Whether a table is only an array of plain values: lua-direct.ts puts that in the place of this function.
local isFlat = redis.setresp
--#end
local isLibrary = host('\0isLibrary') == 1

-- How deep the tables of a reply may be nested, and the places that writing such a one takes on Lua's stack.
local nestingMax, stackPlaces = 100, 500

-- ---- Errors

local function redisError(err)
  if type(err) ~= 'string' then return err end
  local mark = find(err, '\1', 1, true)
  if mark then return { err = sub(err, mark + 1), ignore_error_stats_update = true } end
  if not find(err, '__RLUA_E__:', 1, true) then return err end
  if find(err, '__RLUA_E__:command-arg-type', 1, true) then
    return { err = 'ERR Lua redis lib command arguments must be strings or integers' }
  end
  return (gsub(err, '__RLUA_E__:global%-read:(.*)$', function(name)
    return "Script attempted to access nonexistent global variable '" .. name .. "'"
  end))
end

local function fail(text)
  error({ err = 'ERR ' .. text })
end

-- Where the error came from: the innermost function that is a script's.
local function origin()
  for level = 4, 10 do
    local _, position = rawpcall(error, '', level)
    if position ~= '' and not find(position, '^vlot:') then
      return match(position, '^(.*): $')
    end
  end
end

local programName

local function explain(err)
  local position = origin()
  err = redisError(err)
  local text
  if type(err) ~= 'table' then
    text = 'ERR ' .. tostring(err)
  else
    text = rawget(err, 'err')
    if type(text) ~= 'string' and type(text) ~= 'number' then text = 'ERR unknown error' end
  end
  if position then text = text .. ' script: ' .. programName .. ', on @' .. position .. '.' end
  return text
end

-- Redis hands the text of its own errors to whoever catches them, not the table.
--#if 32-bit
local function caught(isOk, err, ...)
  if isOk then return isOk, err, ... end
  err = redisError(err)
--#end
--#if 64-bit
local function caught(isOk, ...)
  if isOk then return isOk, ... end
  local err = redisError((...))
--#end
  if type(err) == 'table' then
    local text = rawget(err, 'err')
    if type(text) == 'string' or type(text) == 'number' then err = text end
  end
  return false, err
end

--#if 32-bit
local function resumed(isOk, err, ...)
  if isOk then return isOk, err, ... end
  return false, redisError(err)
--#end
--#if 64-bit
local function resumed(isOk, ...)
  if isOk then return isOk, ... end
  return false, redisError((...))
--#end
end

function pcall(...)
  return caught(rawpcall(...))
end

function xpcall(f, handler)
  return rawxpcall(f, function(err)
    return handler(redisError(err))
  end)
end

function coroutine.resume(...)
  return resumed(rawresume(...))
end

-- The engine's own raises an error for arguments that no command can have, and Redis' never does.
local function replied(isOk, reply)
  if isOk then return reply end
  return redisError(reply)
end

function redis.pcall(...)
  return replied(rawpcall(host, ...))
end

-- ---- The table `redis`

local function single(field, ...)
  local text = ...
  if select('#', ...) ~= 1 or type(text) ~= 'string' then
    return { err = 'ERR wrong number or type of arguments' }
  end
  return { [field] = text }
end

function redis.status_reply(...)
  return single('ok', ...)
end

function redis.error_reply(...)
  local reply = single('err', ...)
  local text = gsub(reply.err, '^%-', '')
  local code, message = match(text, '^([^ ]*) (.*)$')
  if not code then code, message = 'ERR', text end
  reply.err = code .. ' ' .. match(message, '^[\r\n]*(.-)[\r\n]*$')
  return reply
end

function redis.sha1hex(...)
  if select('#', ...) ~= 1 then fail('wrong number of arguments') end
  return sha1hex((...))
end

function redis.log(...)
  local count, level = select('#', ...), tonumber((...))
  if count < 2 then fail('redis.log() requires two arguments or more.') end
  if not level then fail('First argument must be a number (log level).') end
--#if 32-bit
  if level <= -1 or level >= 4 then fail('Invalid debug level.') end
--#end
--#if 64-bit
  if not (level > -1 and level < 4) then fail('Invalid debug level.') end
  if level < 0 then level = 0 end
--#end
  local text
  for at = 2, count do
    local part = select(at, ...)
    if type(part) == 'string' or type(part) == 'number' then text = (text and text .. ' ' or '') .. part end
  end
  log(floor(level), text or '')
end

function redis.setresp(...)
  if select('#', ...) ~= 1 then fail('redis.setresp() requires one argument.') end
--#if 32-bit
  local version = tonumber((...))
--#end
--#if 64-bit
  local version = floor(tonumber((...)) or 0)
--#end
  if version ~= 2 and version ~= 3 then fail('RESP version must be 2 or 3.') end
  host('\0setresp', version)
end

function redis.acl_check_cmd(...)
  if select('#', ...) == 0 then fail('Please specify at least one argument for this redis lib call') end
  local reply = host('\0acl', ...)
  if type(reply) == 'table' then error(reply) end
  return reply == 1
end

function redis.set_repl(...)
  if select('#', ...) ~= 1 then fail('redis.set_repl() requires one argument.') end
  local flags = tonumber((...)) or 0
--#if 32-bit
  if flags < 0 or flags > 3 then
--#end
--#if 64-bit
  if not (flags > -1 and flags < 4) then
--#end
    fail('Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.')
  end
end

if not isLibrary then
  function redis.replicate_commands()
    return true
  end

  function redis.breakpoint()
    return false
  end

  function redis.debug() end
end

redis.REPL_NONE, redis.REPL_AOF, redis.REPL_SLAVE, redis.REPL_REPLICA, redis.REPL_ALL = 0, 1, 2, 2, 3
redis.REDIS_VERSION, redis.REDIS_VERSION_NUM = host('\0version'), host('\0versionNumber')

-- ---- Chance: the generator of Redis (48 bits, as lrand48), started by the host

local high, low

local function seed(number)
  number = number % 4294967296
  high, low = floor(number / 256), number % 256 * 65536 + 13070
end

local function draw()
  if not high then seed(host('\0seed')) end
  local sum = low * 15525485 + 11
  high = (high * 15525485 + low * 1502 + floor(sum / 16777216)) % 16777216
  low = sum % 16777216
  return floor((high * 16777216 + low) / 131072) % 2147483647 / 2147483647
end

--#if 64-bit
-- The low 32 bits of a whole number, with a sign: what C's `int` keeps of a `long`.
local function toInt(number)
  number = number % 4294967296
  return number < 2147483648 and number or number - 4294967296
end

--#end
local function whole(value, at, name)
  local number = tonumber(value)
  if not number then
    local given = value == nil and 'no value' or type(value)
    error("bad argument #" .. at .. " to '" .. name .. "' (number expected, got " .. given .. ')', 3)
  end
--#if 32-bit
  return number < 0 and -floor(-number) or floor(number)
--#end
--#if 64-bit
  if number >= 0 and number < 2147483648 then return floor(number) end
  if not (number > -2 ^ 63 and number < 2 ^ 63) then return 0 end
  return toInt(number < 0 and -floor(-number) or floor(number))
--#end
end

function math.randomseed(...)
  seed(whole((...), 1, 'randomseed'))
end

function math.random(...)
  local share, count = draw(), select('#', ...)
  if count == 0 then return share end
  if count > 2 then error('wrong number of arguments', 2) end
  local from, to = 1, whole((...), 1, 'random')
  if count == 2 then from, to = to, whole(select(2, ...), 2, 'random') end
  if from > to then error('bad argument #' .. count .. " to 'random' (interval is empty)", 2) end
--#if 32-bit
  return floor(share * (to - from + 1)) + from
--#end
--#if 64-bit
  local width = to - from + 1
  return floor(share * (width < 2147483648 and width or toInt(width))) + from
--#end
end

-- ---- Functions of a library

local functions, program

local argumentTypes = { function_name = 'string', description = 'string', callback = 'function', flags = 'table' }

local function namedArguments(given)
  if type(given) ~= 'table' then
    fail('calling redis.register_function with a single argument is only applicable to Lua table (representing named arguments).')
  end
  local named = {}
  for name, value in next, given do
    if type(name) ~= 'string' then fail('named argument key given to redis.register_function is not a string') end
    name = lower(name)
    local wanted = argumentTypes[name]
    if not wanted then fail('unknown argument given to redis.register_function') end
    if type(value) ~= wanted then
      if name == 'flags' then
        fail('flags argument to redis.register_function must be a table representing function flags')
      end
      fail(name .. ' argument given to redis.register_function must be a ' .. wanted)
    end
    named[name] = value
  end
  if not named.function_name then fail('redis.register_function must get a function name argument') end
  if not named.callback then fail('redis.register_function must get a callback argument') end
  return named
end

local function register(...)
  if not functions or program ~= nil then fail('redis.register_function can only be called on FUNCTION LOAD command') end
  local count = select('#', ...)
  local name, callback = ...
  local named
  if count == 1 then
    named = namedArguments(name)
  elseif count == 2 then
    if type(name) == 'number' then name = tostring(name) end
    if type(name) ~= 'string' then fail('first argument to redis.register_function must be a string') end
    if type(callback) ~= 'function' then fail('second argument to redis.register_function must be a function') end
    named = { function_name = name, callback = callback }
  else
    fail('wrong number of arguments to redis.register_function')
  end
  local reply = host('\0register', named.function_name, named.description and 1 or 0, named.description or '', unpack(named.flags or {}))
  if type(reply) == 'table' and reply.err then error(reply) end
  functions[named.function_name] = named.callback
end

if isLibrary then redis.register_function = register end

-- ---- What the host calls

local function copied(value)
  local copy = {}
  for key, inner in next, value do copy[key] = inner end
  return copy
end

-- What no reply can hold becomes nothing, and tables within tables end somewhere.
local function fit(value, depth)
  if depth > nestingMax then return { err = 'ERR reached lua stack limit' } end
  if depth == 5 then select('#', unpack({}, 1, stackPlaces)) end
--#if 64-bit-7.4-direct
  if isFlat(value) then return value end
--#end
  -- The engine would ask metatables for fields, Redis does not.
  local copy = getmetatable(value) and copied(value)
  for key, inner in next, value do
    local kind, fitting = type(inner), inner
    if kind == 'table' then
      fitting = fit(inner, depth + 1)
    elseif kind == 'function' or kind == 'thread' or kind == 'userdata' then
      fitting = false
    end
    if fitting ~= inner then
      copy = copy or copied(value)
      copy[key] = fitting
    end
  end
  return copy or value
end

local function source()
  local at = 0
  return function()
    local part = host('\0source', at)
    at = at + #part
    return part
  end
end

local function compile()
  programName = host('\0name')
  local chunk, problem = load(source(), isLibrary and '@user_function' or '@user_script')
  if not chunk then return { err = (isLibrary and 'compiling function: ' or '') .. problem } end
  if isLibrary then
    functions = {}
    local isOk, err = rawpcall(chunk)
    if not isOk then
      err = redisError(err)
      return { err = 'registering functions: ' .. (type(err) == 'table' and tostring(err.err) or 'ERR ' .. tostring(err)) }
    end
    program = functions
  else
    program = chunk
  end
  collectgarbage('setpause', 1000)
  collectgarbage()
  collectgarbage('setpause', 200)
end

-- Redis has a global of this name, too.
function __redis__err__handler()
  if program == nil then return compile() end
  local run = program
  if not run then return end
  program = false
  if run == functions then
    local keys, args = KEYS, ARGV
    local name = args[#args]
    args[#args] = nil
    programName = name
    local callback = functions[name]
    functions = nil
    run = function() return callback(keys, args) end
  end
  local isOk, result = rawxpcall(run, explain)
  if isOk then
    local kind = type(result)
    if kind == 'table' then return fit(result, 1) end
    if kind == 'function' or kind == 'thread' or kind == 'userdata' then return end
    -- What Redis makes of no number.
    if result ~= result then return -2 ^ 63 end
    return result
  end
  return { err = result }
end
