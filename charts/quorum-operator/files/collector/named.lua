-- Labels each line with its consortium, organization, member and container, and parses its program, level and time. The
-- line (`log`) is kept byte for byte, because its hash chain covers these bytes.
local levels = {
  ["10"] = "debug", ["20"] = "debug", ["30"] = "info", ["40"] = "warn", ["50"] = "error", ["60"] = "fatal",
  trce = "debug", dbug = "debug", eror = "error", crit = "fatal", -- geth's names
}

-- Converts "2026-01-31T12:00:00.000Z" to Unix seconds, or returns nil for another format. os.time is not used because
-- it applies the host's time zone.
local function seconds(text)
  local y, m, d, h, min, s = (text or ""):match("^(%d%d%d%d)-(%d%d)-(%d%d)T(%d%d):(%d%d):(%d%d%.?%d*)Z$")
  if y == nil then return nil end
  y, m, d = tonumber(y), tonumber(m), tonumber(d)
  if m <= 2 then y, m = y - 1, m + 12 end
  local days = 365 * y + math.floor(y / 4) - math.floor(y / 100) + math.floor(y / 400) + math.floor((153 * (m - 3) + 2) / 5) + d - 719469
  return days * 86400 + tonumber(h) * 3600 + tonumber(min) * 60 + tonumber(s)
end

function named(tag, timestamp, record)
  local kubernetes = record["kubernetes"] or {}
  local labels = kubernetes["labels"] or {}
  if labels["app.kubernetes.io/managed-by"] ~= "quorum-operator" and labels["app.kubernetes.io/name"] ~= "quorum-operator" then
    return -1, timestamp, record
  end
  local line = (record["log"] or ""):gsub("\n$", "")
  local new = {
    message = line,
    consortium = labels["quorum-operator.io/consortium"] or "",
    organization = labels["quorum-operator.io/organization"] or "",
    member = labels["app.kubernetes.io/instance"] or "",
    container = kubernetes["container_name"] or "",
  }
  -- The gateway, Tessera sidecar, ledger observer, operator (pino) and geth (--log.json) log JSON. Tessera and Postgres
  -- log text.
  new.program = line:match('^{.-"program":"([%w-]+)"') or new.container
  local level = line:match('^{"level":(%d+)') or line:match('^{.-"lvl":"(%a+)"') or line:match("^%d+-%d+-%d+[ T][%d:.,]+%S*%s+.-%s?(%u%u%u%u%u?)%s")
  new.level = levels[level or ""] or (level or "info"):lower()
  -- Use the line's own timestamp. For on-chain events, that is the time of the block.
  local own = seconds(line:match('^{.-"time":"([^"]+)"') or line:match('^{.-"t":"([^"]+)"'))
  if own == nil then return 2, timestamp, new end
  return 1, own, new
end
