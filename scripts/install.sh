#!/bin/sh
# Installs nl: gets the binary for this machine from a directory or URL, verifies it, and puts it
# in /usr/local/bin (root) or ~/.local/bin.
#   sh install.sh [FROM] [TO]
# FROM has SHA256SUMS and the binaries (default: the directory of this script).
set -eu

fail() {
  printf 'error: %s\n' "$1" >&2
  [ -z "${2:-}" ] || printf 'hint: %s\n' "$2" >&2
  exit 1
}

platform() {
  libc=
  for loader in /lib/ld-musl-*; do [ ! -e "$loader" ] || libc=-musl; done
  # If both loaders exist, the machine's own programs use glibc.
  for loader in /lib64/ld-linux-*.so.* /lib/ld-linux-*.so.*; do [ ! -e "$loader" ] || libc=; done
  case "$(uname -s)-$(uname -m)" in
    Linux-x86_64) echo "linux-x64$libc" ;;
    Linux-aarch64) echo "linux-arm64$libc" ;;
    Darwin-x86_64) echo darwin-x64 ;;
    Darwin-arm64) echo darwin-arm64 ;;
    *) fail "unsupported platform: $(uname -s) $(uname -m)" "use Linux or macOS on x64 or arm64" ;;
  esac
}

sha256() {
  if command -v sha256sum >/dev/null 2>&1; then sha256sum
  elif command -v shasum >/dev/null 2>&1; then shasum -a 256
  else openssl dgst -sha256 -r
  fi <"$1" | cut -d' ' -f1
}

# $1 = name, $2 = file
get() {
  case $from in
    http://* | https://*)
      if command -v curl >/dev/null 2>&1; then curl -fsSL --retry 3 -o "$2" "$from/$1"
      else wget -q -O "$2" "$from/$1"
      fi
      ;;
    *) cp -- "$from/$1" "$2" ;;
  esac || fail "cannot get $1 from $from" \
    "specify the directory or URL that contains SHA256SUMS: sh install.sh FROM"
}

if [ "$(id -u)" = 0 ]; then default=/usr/local/bin; else default=${HOME:?}/.local/bin; fi
from=${1:-$(dirname -- "$0")}
to=${2:-$default}
name=nl-$(platform)

mkdir -p -- "$to" || fail "cannot create $to" "use a writable directory: sh install.sh FROM TO"
work=$(mktemp -d "$to/.nl-install.XXXXXX") ||
  fail "cannot write to $to" "use a writable directory: sh install.sh FROM TO"
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
get SHA256SUMS "$work/sums"
listed() { awk -v name="$1" '$2 == name { print $1 }' "$work/sums"; }
# Releases before 1.0 are not compressed.
file=$name.gz
[ -n "$(listed "$file")" ] || file=$name
[ -n "$(listed "$file")" ] || fail "SHA256SUMS in $from has no entry for $name"
get "$file" "$work/$file"
actual=$(sha256 "$work/$file")
[ "$actual" = "$(listed "$file")" ] ||
  fail "$file in $from is damaged (sha256 $actual)" "download it again; nothing was installed"
[ "$file" = "$name" ] || gzip -d "$work/$file" || fail "cannot unpack $file in $to"
mv -- "$work/$name" "$work/nl"
chmod 755 "$work/nl"
version=$("$work/nl" version) || {
  case $name in
    *-musl) fail "$name does not run on this machine" "apk add libstdc++, then run this again" ;;
    *) fail "$name does not run on this machine; nothing was installed" ;;
  esac
}
# Rename atomically: a running nl keeps the file that it was started from.
mv -f -- "$work/nl" "$to/nl"
printf '%s installed in %s\n' "$version" "$to"
case ":$PATH:" in
  *":$to:"*) printf 'next: nl up -- echo hello\n' ;;
  *) printf 'next: %s/nl up -- echo hello      (%s is not on your PATH)\n' "$to" "$to" ;;
esac
