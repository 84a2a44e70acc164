#!/bin/sh
# Prints a template with its placeholders filled from settings.env and an optional second file. See docs/production.md.
set -eu
template=${1:?usage: ./fill.sh TEMPLATE [ENV_FILE]}
set -a
. ./settings.env
[ $# -lt 2 ] || . "$(dirname "$2")/$(basename "$2")"

# envsubst alone would leave an empty field, which the API server may accept as an omitted one.
text=$(cat "$template")
names=$(envsubst --variables "$text")
missing=$(for name in $names; do [ -n "$(printenv "$name")" ] || echo "$name"; done | sort -u)
if [ -n "$missing" ]; then
  echo "$template needs a value in settings.env${2:+ or $2} for:" $missing >&2
  exit 1
fi
envsubst < "$template"
