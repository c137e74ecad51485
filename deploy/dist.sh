#!/bin/sh
# Builds a release of the checked-out commit in bin/dist. Each architecture gets a folder with
# both programs, their CycloneDX SBOMs, their licenses and the Debian package. It needs git, jq
# and dpkg-deb.
set -eu
cd "$(dirname "$0")/.."

cyclonedx=github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod@v1.10.0
architectures="amd64 arm64"
dist=bin/dist
export GO="${GO:-go}"

for tool in git jq dpkg-deb; do
	command -v $tool >/dev/null || { echo "Building a release requires $tool. Install it and try again." >&2; exit 1; }
done
commit=$(git rev-parse HEAD)
if [ -n "$(git status --porcelain)" ]; then
	echo "Cannot build a release with uncommitted changes. Commit or stash the files that git status lists." >&2
	exit 1
fi

# The programs depend on the commit and the version of Go, but not on the folder, the tags
# of the clone or the builder's flags.
export CGO_ENABLED=0 GOFLAGS="-trimpath -buildvcs=false" GOWORK=off GOAMD64=v1 GOARM64=v8.0
rm -rf $dist
for arch in $architectures; do
	GOOS=linux GOARCH=$arch "$GO" build -pgo=node/cmd/dormouse/default.pgo -ldflags="-s -w -X=dormouse/internal/util/release.commit=$commit" \
		-o "$dist/$arch/" ./node/cmd/dormouse ./bench/cmd/dormouse-bench
	"$GO" run ./deploy/internal/licenses >"$dist/$arch/THIRD-PARTY-LICENSES"
	cp LICENSE NOTICE "$dist/$arch/"
done

native=$dist/$("$GO" env GOHOSTARCH)/dormouse
version=$("$native" --version | cut -d' ' -f2)
time=$(TZ=UTC git log -1 --date=format-local:%Y-%m-%dT%H:%M:%SZ --format=%cd)

# sbom PROGRAM PARTS lists the modules that are linked into a program, and a JSON array of other parts,
# each with its license.
sbom() {
	modules=$("$GO" run $cyclonedx bin -json -std -noserial -notimestamp -version "v$version" "$1")
	printf %s "$modules" | jq --argjson parts "$2" --arg time "$time" --arg commit "$commit" '
		.metadata.timestamp = $time
		| .metadata.properties += [{name: "cdx:gomod:build:vcs:revision", value: $commit}]
		| .components += $parts
		| .metadata.component."bom-ref" as $program
		| (.dependencies[] | select(.ref == $program) | .dependsOn) += [$parts[]."bom-ref"]' |
		"$GO" run ./deploy/internal/licenses -sbom >"$1.cdx.json"
}

for arch in $architectures; do
	sbom "$dist/$arch/dormouse" "$(cat deploy/web-components.json)"
	sbom "$dist/$arch/dormouse-bench" '[]'
	BIN=$dist/$arch NATIVE=$native ARCHITECTURE=$arch deploy/debian/build.sh >/dev/null
done
cd $dist
sha256sum -- */* | LC_ALL=C sort -k2 | tee SHA256SUMS
