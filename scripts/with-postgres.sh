#!/usr/bin/env bash
# Runs a command with DATABASE_URL set to a new PostgreSQL on loopback, and removes that afterwards.
set -euo pipefail
if [ $# -eq 0 ]; then
  echo "usage: ${0##*/} COMMAND..." >&2
  exit 64
fi
# Debian keeps the server's programs off the PATH.
for bin in /usr/lib/postgresql/*/bin; do PATH="$bin:$PATH"; done
if ! command -v initdb >/dev/null; then
  echo "${0##*/}: there is no initdb: install PostgreSQL" >&2
  exit 64
fi

folder=$(mktemp -d)
# PostgreSQL refuses to run as root.
owner=()
if [ "$(id -u)" -eq 0 ]; then
  chown nobody "$folder"
  owner=(setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups)
fi
postgres() { (cd "$folder" && ${owner[@]+"${owner[@]}"} "$@" >/dev/null); }
trap 'postgres pg_ctl -D data -m immediate stop 2>/dev/null || true; rm -rf "$folder"' EXIT

postgres initdb -D data -U postgres -A trust --no-sync
# Chosen last, because others may take the port until the server listens.
port=$(node -e "const server = net.createServer().listen(0, '127.0.0.1', () => {
  console.log(String(server.address().port)); server.close(); })")
postgres pg_ctl -D data -l log -o "-h 127.0.0.1 -p $port -k '' -c fsync=off" start ||
  { cat "$folder/log" >&2; exit 70; }
DATABASE_URL="postgres://postgres@127.0.0.1:$port/postgres" "$@"
