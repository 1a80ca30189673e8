#!/bin/sh
# Installs vlot as a service of systemd, from an executable that you have: sh docs/deploy/install.sh dist/vlot
#
# It writes the files that it names, makes a user called vlot, and neither starts anything nor loads anything from elsewhere.
# Options that are there already stay. Run as root; with ROOT=/some/folder the files go below that, and no user is made.
set -eu

[ $# -eq 1 ] || { echo "Usage: sh install.sh executable" >&2; exit 2; }
here=$(dirname "$0")
root=${ROOT:-}

# Is it one, and for this machine?
"$1" --version

if [ -z "$root" ] && ! id vlot >/dev/null 2>&1; then
  useradd --system --home-dir /var/lib/vlot --shell /usr/sbin/nologin vlot
fi

put() { # mode, file, place
  install -D -m "$1" "$2" "$root$3"
  echo "wrote $root$3"
}

# A node that runs goes on with the old one until it is started again.
install -D -m 755 "$1" "$root/usr/local/bin/vlot.new"
mv "$root/usr/local/bin/vlot.new" "$root/usr/local/bin/vlot"
echo "wrote $root/usr/local/bin/vlot"
put 644 "$here/vlot.service" /etc/systemd/system/vlot.service
put 644 "$here/vlot@.service" /etc/systemd/system/vlot@.service
put 644 "$here/vlot.logrotate" /etc/logrotate.d/vlot
[ -e "$root/etc/vlot/vlot.conf" ] || put 640 "$here/vlot.conf" /etc/vlot/vlot.conf

if [ -z "$root" ]; then
  # CONFIG REWRITE writes there, and others are not to read passwords.
  chown -R vlot:vlot /etc/vlot
  chmod 750 /etc/vlot
  systemctl daemon-reload
fi

echo "Next: edit /etc/vlot/vlot.conf, then systemctl enable --now vlot"
