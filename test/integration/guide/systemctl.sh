#!/bin/sh
# Stands for systemctl on the machines of site.ts. It runs a unit's ExecStart as the unit's user, with its environment file and its
# directories, but without its sandbox, and restarts nothing by itself.
set -eu
verb=$1
for service; do :; done
[ "$service" != daemon-reload ] || exit 0
unit=/etc/systemd/system/${service%.service}.service
pidfile=/run/units/${service%.service}.pid

setting() { sed -n "s/^$1=-\{0,1\}//p" "$unit"; }
is_active() { [ -s "$pidfile" ] && kill -0 "$(cat "$pidfile")" 2>/dev/null; }

start() {
  ! is_active || return 0
  user=$(setting User)
  install -d -o "$user" /run/units
  [ -z "$(setting StateDirectory)" ] || install -d -o "$user" "/var/lib/$(setting StateDirectory)"
  [ -z "$(setting LogsDirectory)" ] || install -d -o "$user" "/var/log/$(setting LogsDirectory)"
  variables=$(setting Environment && cat "$(setting EnvironmentFile)" 2>/dev/null || true)
  command=$(setting ExecStart | sed "s|--supervised systemd --daemonize no|--daemonize yes --pidfile $pidfile|")
  cd /
  env -i PATH="$PATH" $variables setpriv --reuid "$user" --regid "$user" --clear-groups $command </dev/null >>"/var/log/$service.journal" 2>&1
}

stop() {
  is_active || return 0
  pid=$(cat "$pidfile")
  kill "$pid"
  while kill -0 "$pid" 2>/dev/null; do sleep 0.05; done
}

case $verb in
  is-active) is_active ;;
  start | enable) start ;;
  stop) stop ;;
  restart) stop && start ;;
  reload) kill -HUP "$(cat "$pidfile")" ;;
  *) echo "systemctl $verb is not simulated" >&2 && exit 1 ;;
esac
