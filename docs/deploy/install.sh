#!/bin/sh
# Installs vlot as a systemd service from a local executable: sh docs/deploy/install.sh dist/vlot
#
# Prints each file that it writes and creates the user vlot. It does not start or download anything.
# An existing configuration is kept. Run as root; with ROOT=/some/directory the files go under that directory and no user is created.
set -eu

[ $# -eq 1 ] || { echo "Usage: sh install.sh executable" >&2; exit 2; }
here=$(dirname "$0")
root=${ROOT:-}

# Check that the executable runs on this machine.
"$1" --version

if [ -z "$root" ] && ! id vlot >/dev/null 2>&1; then
  useradd --system --home-dir /var/lib/vlot --shell /usr/sbin/nologin vlot
fi

put() { # mode, file, place
  install -D -m "$1" "$2" "$root$3"
  echo "wrote $root$3"
}

# A running node keeps using the old executable until it is restarted.
install -D -m 755 "$1" "$root/usr/local/bin/vlot.new"
mv "$root/usr/local/bin/vlot.new" "$root/usr/local/bin/vlot"
echo "wrote $root/usr/local/bin/vlot"
put 644 "$here/vlot.service" /etc/systemd/system/vlot.service
put 644 "$here/vlot@.service" /etc/systemd/system/vlot@.service
put 644 "$here/vlot-gateway.service" /etc/systemd/system/vlot-gateway.service
put 644 "$here/vlot.logrotate" /etc/logrotate.d/vlot
[ -e "$root/etc/vlot/vlot.conf" ] || put 640 "$here/vlot.conf" /etc/vlot/vlot.conf

if [ -z "$root" ]; then
  # CONFIG REWRITE needs write access, and other users must not read the passwords.
  chown -R vlot:vlot /etc/vlot
  chmod 750 /etc/vlot
  systemctl daemon-reload
fi

echo "Next: edit /etc/vlot/vlot.conf, then systemctl enable --now vlot"
