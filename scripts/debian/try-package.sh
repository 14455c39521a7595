#!/bin/sh
# Installs, removes and purges an nl package in a temporary overlay of this machine:
#   unshare --mount sh scripts/debian/try-package.sh DIRECTORY PACKAGE PORT
set -eu
mount -t tmpfs tmpfs "$1"
mkdir "$1/upper" "$1/work" "$1/root"
mount -t overlay overlay -o "lowerdir=/,upperdir=$1/upper,workdir=$1/work" "$1/root"
mount -t proc proc "$1/root/proc"
mount --rbind /dev "$1/root/dev"
cp "$2" "$1/root/root/nl.deb"
exec env HOME=/root/empty chroot "$1/root" sh -euc '
  dpkg --install --force-depends /root/nl.deb
  /usr/local/bin/nl up --nodes 1 --port-base "$0" --driver process
  job=$(/usr/local/bin/nl run --here -- echo hello) || true
  /usr/local/bin/nl down --now
  test "$job" = hello
  test "$(echo a | /usr/local/bin/nl)" = "$(echo a | /usr/bin/nl)"
  test "$(stat -c %U:%a /var/lib/nl)" = nl:700
  ! command -v systemd-analyze || test -z "$(systemd-analyze verify --man=no nl.service 2>&1 | grep nl.service)"
  enabled=/etc/systemd/system/multi-user.target.wants/nl.service
  rm "$enabled"
  dpkg --install --force-depends /root/nl.deb
  test ! -L "$enabled"
  dpkg --remove nl
  test -d /var/lib/nl
  test ! -L /usr/local/bin/nl
  dpkg --purge nl
  test -z "$(getent passwd nl)"
  test ! -e /var/lib/nl
  echo clean' "$3"
