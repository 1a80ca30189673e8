#!/bin/sh
# Installs vlot as a systemd service from a local executable: sh docs/deploy/install.sh dist/vlot
# Stops and removes it, with its configuration and logs, but not its data: sh docs/deploy/install.sh --purge
#
# Prints each file that it writes and creates the user vlot. It does not start or download anything.
# An existing configuration is kept. Run as root; with ROOT=/some/directory the files go under that directory and no user is created.
set -eu

[ $# -eq 1 ] || { echo "Usage: sh install.sh executable | --purge" >&2; exit 2; }
here=$(dirname "$0")
root=${ROOT:-}
units="vlot.service vlot@.service vlot-gateway.service"

has_systemd() {
  [ -z "$root" ] && [ -d /run/systemd/system ]
}

if [ "$1" = --purge ]; then
  if [ -e "$root/usr/bin/vlot" ]; then
    echo "A package has installed $root/usr/bin/vlot, which uses the same configuration: purge that package first" >&2
    exit 1
  fi
  for unit in $units; do
    [ -e "$root/etc/systemd/system/$unit" ] || continue
    if has_systemd; then systemctl stop "$(echo "$unit" | sed 's/@/@*/')"; fi
    rm "$root/etc/systemd/system/$unit"
  done
  rm -f "$root/usr/local/bin/vlot" "$root/etc/logrotate.d/vlot"
  DPKG_ROOT=$root exec sh "$here/debian/postrm" purge
fi

# Check that the executable runs on this machine.
"$1" --version

if [ -z "$root" ] && ! id vlot >/dev/null 2>&1; then
  useradd --system --user-group --home-dir /var/lib/vlot --shell /usr/sbin/nologin vlot
fi

put() { # mode, file, place
  install -D -m "$1" "$2" "$root$3"
  echo "wrote $root$3"
}

# A running node keeps using the old executable until it is restarted.
install -D -m 755 "$1" "$root/usr/local/bin/vlot.new"
mv "$root/usr/local/bin/vlot.new" "$root/usr/local/bin/vlot"
echo "wrote $root/usr/local/bin/vlot"
for unit in $units; do put 644 "$here/$unit" "/etc/systemd/system/$unit"; done
put 644 "$here/vlot.logrotate" /etc/logrotate.d/vlot
[ -e "$root/etc/vlot/vlot.conf" ] || put 640 "$here/vlot.conf" /etc/vlot/vlot.conf

# CONFIG REWRITE needs write access, and other users must not read the passwords.
chmod 750 "$root/etc/vlot"
[ -n "$root" ] || chown -R vlot:vlot /etc/vlot
if has_systemd; then systemctl daemon-reload; fi

echo "Next: edit /etc/vlot/vlot.conf, then systemctl enable --now vlot"
