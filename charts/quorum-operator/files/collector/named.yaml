# Labels each line with its container, and parses its program, level and time. The body is kept byte for byte, because
# its hash chain covers these bytes.
- set(resource.attributes["container"], resource.attributes["k8s.container.name"])
# JSON lines: the gateway, Tessera sidecar, ledger observer, operator (pino) and geth (--log.json).
- merge_maps(log.cache, ParseJSON(log.body), "upsert") where IsMatch(log.body, "^[{]")
# Text lines: Tessera (logback) and Postgres.
- merge_maps(log.cache, ExtractPatterns(log.body, "^[0-9]{4}-[0-9]{2}-[0-9]{2}[ T][0-9:.,]+\\S*\\s+(?:UTC\\s+)?(?:\\[[^\\]]*\\]\\s+)*(?P<level>TRACE|DEBUG|INFO|WARN|ERROR|FATAL|PANIC)"), "upsert") where IsMatch(log.body, "^[0-9]{4}-")
- set(log.attributes["program"], resource.attributes["container"])
- set(log.attributes["program"], log.cache["program"]) where IsString(log.cache["program"])
- set(log.cache["level"], log.cache["lvl"]) where log.cache["level"] == nil
- set(log.attributes["level"], "info")
- set(log.attributes["level"], ToLowerCase(log.cache["level"])) where IsString(log.cache["level"])
- set(log.attributes["level"], "debug") where log.cache["level"] == 10 or log.cache["level"] == 20 or IsMatch(log.attributes["level"], "^(trce|dbug)$")
- set(log.attributes["level"], "warn") where log.cache["level"] == 40
- set(log.attributes["level"], "error") where log.cache["level"] == 50 or log.attributes["level"] == "eror"
- set(log.attributes["level"], "fatal") where log.cache["level"] == 60 or log.attributes["level"] == "crit"
# Use the line's own timestamp. For on-chain events, that is the time of the block.
- set(log.cache["time"], log.cache["t"]) where log.cache["time"] == nil
- set(log.time, Time(log.cache["time"], "%Y-%m-%dT%H:%M:%S%z")) where IsString(log.cache["time"])
- keep_keys(log.attributes, ["program", "level"])
