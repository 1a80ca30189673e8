#!/bin/sh
# Installs vlot as a systemd service. Run it as root.
#
#   install.sh --from URL-or-folder [--option value ...]   installs a release, writes the configuration, and starts the service
#   install.sh executable                                  in a checkout: installs that file, and starts nothing
#   install.sh [--from URL-or-folder] --purge              stops and removes vlot, with its configuration and logs, but not its data
#
# The options are those of vlot; with --role gateway, the service is vlot-gateway. Secrets come from VLOT_CLUSTER_TOKEN and
# VLOT_REQUIREPASS, or VLOT_GATEWAY_TOKEN. An existing configuration is kept, and a running node is not restarted.
# With ROOT=/some/directory the files go under that directory, no user is created, and --from starts the node as a daemon.
#
# Only the last line runs anything, so a download of this script that is cut off does nothing.
set -eu

fail() {
  echo "install.sh: $*" >&2
  exit 1
}

usage() {
  echo "Usage: sh install.sh --from URL-or-folder [--option value ...] | executable | --purge" >&2
  exit 2
}

has_systemd() {
  [ -z "$root" ] && [ -d /run/systemd/system ]
}

platform() {
  case "$(uname -s) $(uname -m)" in
    "Linux x86_64") name=linux-x64 ;;
    "Linux aarch64" | "Linux arm64") name=linux-arm64 ;;
    *) fail "the service runs on Linux with x64 or arm64, and this is $(uname -s) with $(uname -m)" ;;
  esac
  if getconf GNU_LIBC_VERSION >/dev/null 2>&1; then echo "$name"; else echo "$name-musl"; fi
}

download() { # file of the release
  case $from in
    *://*)
      if command -v curl >/dev/null; then curl -fsSL --retry 3 -o "$work/$1" -- "$from/$1"; else wget -q -O "$work/$1" -- "$from/$1"; fi
      ;;
    *) cp -- "$from/$1" "$work/$1" ;;
  esac || fail "could not get $from/$1; nothing was installed"
}

download_checked() { # file of the release
  download "$1"
  (cd "$work" && grep -qxF -- "$(sha256sum "$1")" SHA256SUMS) ||
    fail "$from/$1 does not match SHA256SUMS: it is corrupt or incomplete; nothing was installed"
}

put() { # mode, file, place
  install -D -m "$1" "$2" "$root$3"
  echo "wrote $root$3"
}

purge() {
  [ ! -e "$root/usr/bin/vlot" ] ||
    fail "a package has installed $root/usr/bin/vlot, which uses the same configuration: purge that package first"
  for unit in $units; do
    [ -e "$root/etc/systemd/system/$unit" ] || continue
    if has_systemd; then systemctl stop "$(echo "$unit" | sed 's/@/@*/')"; fi
    rm "$root/etc/systemd/system/$unit"
  done
  rm -f "$root/usr/local/bin/vlot" "$root/usr/local/lib/vlot/bin/vlot" "$root/etc/logrotate.d/vlot"
  rmdir "$root/usr/local/lib/vlot/bin" "$root/usr/local/lib/vlot" 2>/dev/null || true
  DPKG_ROOT=$root sh "$files/debian/postrm" purge
}

install_files() { # executable
  if [ -z "$root" ] && ! id vlot >/dev/null 2>&1; then
    useradd --system --user-group --home-dir /var/lib/vlot --shell /usr/sbin/nologin vlot
  fi
  # A running node keeps using the old executable until it is restarted. The units allow it to run a new one only from this folder.
  install -D -m 755 "$1" "$root/usr/local/lib/vlot/bin/vlot.new"
  mv "$root/usr/local/lib/vlot/bin/vlot.new" "$root/usr/local/lib/vlot/bin/vlot"
  [ -d "$root/usr/local/bin" ] || install -d "$root/usr/local/bin"
  ln -sf ../lib/vlot/bin/vlot "$root/usr/local/bin/vlot.new"
  mv "$root/usr/local/bin/vlot.new" "$root/usr/local/bin/vlot"
  echo "wrote $root/usr/local/bin/vlot"
  for unit in $units; do put 644 "$files/$unit" "/etc/systemd/system/$unit"; done
  put 644 "$files/vlot.logrotate" /etc/logrotate.d/vlot
  if has_systemd; then systemctl daemon-reload; fi
}

# CONFIG REWRITE needs write access, and other users must not read the passwords.
protect_configuration() {
  chmod 750 "$root/etc/vlot"
  [ -n "$root" ] || chown -R vlot:vlot /etc/vlot
}

# Prints a value as one word of a configuration file, whatever its characters are.
word() {
  case $1 in
    *"$newline"*) fail "the value of an option has a line break; nothing was installed" ;;
    "" | *[!A-Za-z0-9.,:/@_=+*-]*) printf ' "%s"' "$(printf %s "$1" | sed 's/[\\"]/\\&/g')" ;;
    *) printf ' %s' "$1" ;;
  esac
}

# Prints a line for each option. An option without a value, such as --init, gets yes.
option_lines() {
  while [ $# -gt 0 ]; do
    name=${1#--}
    case $1 in --[a-z]*) ;; *) fail "expected an option such as --join, but got '$1'" ;; esac
    shift
    case $name in *=*) set -- "${name#*=}" "$@" && name=${name%%=*} ;; esac
    case $name in *[!a-z0-9.-]*) fail "'--$name' is not an option of vlot" ;; esac
    printf %s "$name"
    case ${1---} in --*) printf ' yes' ;; esac
    while [ $# -gt 0 ] && [ "${1#--}" = "$1" ]; do
      word "$1"
      shift
    done
    echo
  done
}

# Prints the configuration of a new installation whose secrets are in the folder $1.
configuration() {
  if [ "$service" = vlot ]; then
    grep -v '^dir \|^logfile ' "$files/vlot.conf"
    printf '\n# Written by install.sh.\n'
    echo "dir$(word "$root/var/lib/vlot")"
    echo "logfile$(word "$root/var/log/vlot/vlot.log")"
  else
    printf '# Configuration of a vlot gateway, written by install.sh.\nbind 127.0.0.1\n'
  fi
  for secret in $secrets; do
    [ ! -e "$work/$secret" ] || echo "$secret-file$(word "$1/$secret")"
  done
  cat "$work/options"
}

variable_of() { # secret
  echo "VLOT_$(echo "$1" | tr a-z- A-Z_)"
}

# Moves the secrets from the environment to files. The service gets no variable of this script, so the checks here must not see any.
take_secrets() {
  for secret in $secrets; do
    value=$(printenv "$(variable_of "$secret")" || true)
    [ -z "$value" ] || (umask 077 && printf '%s\n' "$value" >"$work/$secret")
  done
  for variable in $(env | sed -n 's/^\(VLOT_[A-Z0-9_]*\)=.*/\1/p'); do unset "$variable"; done
}

# Checks a new configuration. vlot's messages name temporary files, so they are rewritten to name what the user has given.
check_configuration() {
  configuration "$work" >"$work/trial.conf"
  "$program" "$work/trial.conf" --print-config >/dev/null 2>"$work/messages" && is_valid=yes || is_valid=no
  folder=$(printf %s "$work" | sed 's/[][\\.*^$|]/\\&/g')
  place="at $folder/trial.conf:[0-9]*"
  set --
  for secret in $secrets; do
    grep -q "^$secret-file " "$work/options" ||
      set -- "$@" -e "s|$secret-file $place|$(variable_of "$secret")|g" -e "s|'$folder/$secret'|the value|g"
  done
  sed "$@" -e "s|\([a-z0-9.-]*\) $place|--\1|g" -e "s|$folder/trial.conf, line [0-9]*: ||" "$work/messages" >&2
  [ "$is_valid" = yes ] || fail "vlot refuses the options or secrets; nothing was installed"
}

# Names the given options and secrets that the existing configuration does not have. Their values are not printed: they may be secret.
warn_of_unapplied() {
  for name in $(cut -d ' ' -f 1 "$work/options" | sort -u); do
    # Of several lines for one option, the last ones count.
    existing=$(grep "^$name " "$root$conf" | tail -n "$(grep -c "^$name " "$work/options")")
    [ "$existing" = "$(grep "^$name " "$work/options")" ] ||
      echo "install.sh: WARNING: --$name was not applied. To change it, edit $root$conf and restart $service." >&2
  done
  for secret in $secrets; do
    file=$root/etc/vlot/$secret
    [ -e "$work/$secret" ] || continue
    if ! grep -qxF "$secret-file$(word "$file")" "$root$conf"; then
      remedy="To use it, write it to $file, add the option $secret-file to $root$conf,"
    elif [ "$(cat "$file" 2>/dev/null)" != "$(cat "$work/$secret")" ]; then
      remedy="To change it, edit $file"
    else
      continue
    fi
    echo "install.sh: WARNING: $(variable_of "$secret") was not applied. $remedy and restart $service." >&2
  done
}

start() {
  pidfile=$root/run/$service.pid
  if has_systemd; then
    systemctl is-active --quiet "$service" && is_running=yes || is_running=no
  else
    [ -s "$pidfile" ] && kill -0 "$(cat "$pidfile")" 2>/dev/null && is_running=yes || is_running=no
  fi
  if [ "$is_running" = yes ] && [ "$service" = vlot ]; then
    echo "The node still runs its old executable. When all machines have the new one, run: vlot restart"
  elif [ "$is_running" = yes ]; then
    echo "The gateway still runs its old executable. A restart closes its clients' connections: systemctl restart $service"
  elif has_systemd; then
    systemctl enable --now "$service" || fail "the service did not start: see systemctl status $service"
    echo "started $service"
  elif [ -n "$root" ]; then
    mkdir -p "$root/run" "$root/var/log/vlot"
    "$root/usr/local/bin/vlot" "$root$conf" --daemonize yes --pidfile "$pidfile" </dev/null
    echo "started $service; its process id is in $pidfile"
  else
    fail "vlot is installed, but this machine has no systemd to start it. Have your supervisor run, as the user vlot: vlot $conf"
  fi
}

install_release() {
  command -v xz >/dev/null || fail "xz is needed: install the package xz-utils or xz"
  option_lines "$@" >"$work/options"
  service=vlot conf=/etc/vlot/vlot.conf secrets="cluster-token cluster-password requirepass"
  if grep -qx 'role gateway' "$work/options"; then
    service=vlot-gateway conf=/etc/vlot/gateway.conf secrets="gateway-token gateway-password"
  fi
  take_secrets
  name=vlot-$(platform)
  download_checked "$name.xz"
  xz --decompress "$work/$name.xz"
  program=$work/$name
  chmod 755 "$program"
  "$program" --version || fail "the executable does not run here (if $work is mounted noexec, set TMPDIR); nothing was installed"

  if [ -e "$root$conf" ]; then
    install_files "$program"
    echo "kept $root$conf and the secrets; edit them to change an option"
    warn_of_unapplied
  else
    check_configuration
    configuration "$root/etc/vlot" >"$work/final.conf"
    install_files "$program"
    for secret in $secrets; do
      [ ! -e "$work/$secret" ] || put 600 "$work/$secret" "/etc/vlot/$secret"
    done
    put 640 "$work/final.conf" "$conf"
    protect_configuration
  fi
  start
}

main() {
  root=${ROOT:-}
  units="vlot.service vlot@.service vlot-gateway.service"
  newline='
'
  files=$(dirname "$0")
  from=
  if [ "${1:-}" = --from ]; then
    [ -n "${2:-}" ] || usage
    from=${2%/}
    shift 2
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    trap 'exit 1' HUP INT TERM
    download SHA256SUMS
    download_checked vlot-service.tar.gz
    files=$work/service
    mkdir "$files"
    tar -xzf "$work/vlot-service.tar.gz" -C "$files"
  fi
  if [ "$*" = --purge ]; then
    purge
  elif [ -n "$from" ]; then
    install_release "$@"
  else
    [ $# -eq 1 ] && [ "${1#-}" = "$1" ] || usage
    # Check that the executable runs on this machine.
    "$1" --version
    install_files "$1"
    [ -e "$root/etc/vlot/vlot.conf" ] || put 640 "$files/vlot.conf" /etc/vlot/vlot.conf
    protect_configuration
    echo "Next: edit /etc/vlot/vlot.conf, then systemctl enable --now vlot"
  fi
}

{ main "$@"; }
