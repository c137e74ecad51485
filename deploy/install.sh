#!/bin/sh
# Installs or removes the programs and their supporting files. `make install`, `make
# uninstall` and the Debian package all use this script.
#
#   PREFIX   the installation prefix (default: /usr/local)
#   DESTDIR  a staging directory that is prepended to all paths
#   BIN      the directory with the built programs (default: bin)
#   NATIVE   a dormouse binary that runs on this machine, used to generate the manual page
#            and the completion scripts (default: the binary in BIN)
set -eu
cd "$(dirname "$0")/.."
umask 022

action=${1:-install}
prefix=${PREFIX:-/usr/local}
bin=${BIN:-bin}
native=${NATIVE:-$bin/dormouse}
to=${DESTDIR:-}$prefix
case $prefix in
/usr) etc=/etc zsh=vendor-completions ;;
/usr/local) etc=/etc zsh=site-functions ;;
*) etc=$prefix/etc zsh=site-functions ;;
esac

draft=$(mktemp)
trap 'rm -f "$draft"' EXIT

# put MODE TARGET COMMAND... installs the output of COMMAND as the file TARGET.
put() {
	mode=$1 target=$2
	shift 2
	if [ "$action" = uninstall ]; then
		rm -f "$target"
	else
		"$@" >"$draft"
		install -D -m "$mode" "$draft" "$target"
	fi
}

# setting works like put, but for a file that the operator edits. Such a file is never replaced or removed.
setting() { [ -e "$2" ] || put "$@"; }

relocate() { sed "s|/usr/bin/dormouse|$prefix/bin/dormouse|; s|/etc/\(d[eo]\)|$etc/\1|" "$1"; }

# `make build` generates this file, so that `sudo make install` does not need Go.
third_party_licenses() {
	if [ -s "$bin/THIRD-PARTY-LICENSES" ]; then
		cat "$bin/THIRD-PARTY-LICENSES"
	else
		"${GO:-go}" run ./deploy/internal/licenses
	fi
}

put 644 "$to/share/doc/dormouse/THIRD-PARTY-LICENSES" third_party_licenses
put 755 "$to/bin/dormouse" cat "$bin/dormouse"
put 755 "$to/bin/dormouse-bench" cat "$bin/dormouse-bench"
for unit in dormouse.service dormouse-backup.service dormouse-backup.timer dormouse-archive.service dormouse-archive.timer; do
	put 644 "$to/lib/systemd/system/$unit" relocate "deploy/systemd/$unit"
done
put 644 "$to/lib/sysctl.d/60-dormouse.conf" cat deploy/systemd/60-dormouse.conf
put 644 "$to/share/man/man1/dormouse.1" "$native" manual
put 644 "$to/share/man/man1/dormouse-bench.1" cat deploy/man/dormouse-bench.1
put 644 "$to/share/bash-completion/completions/dormouse" "$native" completion bash
put 644 "$to/share/zsh/$zsh/_dormouse" "$native" completion zsh
put 644 "$to/share/fish/vendor_completions.d/dormouse.fish" "$native" completion fish
for file in README.md SECURITY.md LICENSE NOTICE docs/*.md deploy/monitoring/alerts.yaml deploy/monitoring/dashboard.json deploy/haproxy/* deploy/nginx/* deploy/nftables/*; do
	put 644 "$to/share/doc/dormouse/$file" cat "$file"
done
example=bench/demo/config
find "$example" -type f | while read -r file; do
	put 644 "$to/share/doc/dormouse/examples/demo/${file#"$example"/}" cat "$file"
done
setting 644 "${DESTDIR:-}$etc/dormouse/dormouse.yaml" relocate deploy/systemd/dormouse.yaml
setting 600 "${DESTDIR:-}$etc/default/dormouse" relocate deploy/systemd/dormouse.env
setting 600 "${DESTDIR:-}$etc/default/dormouse-backup" relocate deploy/systemd/dormouse-backup.env
setting 600 "${DESTDIR:-}$etc/default/dormouse-archive" relocate deploy/systemd/dormouse-archive.env

if [ "$action" = uninstall ]; then
	rm -rf "$to/share/doc/dormouse"
elif [ -z "${DESTDIR:-}" ]; then
	echo "dormouse and dormouse-bench are installed in $prefix/bin."
	echo "To see a simulated town: dormouse-bench demo"
	[ "$etc" != /etc ] || echo "To run the service: systemctl daemon-reload && systemctl enable --now dormouse dormouse-backup.timer"
fi
