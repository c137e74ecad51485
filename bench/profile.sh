#!/bin/sh
# Records what the nodes do under the usual loads, and writes one CPU profile to the given file.
# The loads run at the same time, because the compiler needs only the shares of the calls.
set -eu

work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
cp bin/dormouse "$work/dormouse" # a profile contains the path of its program
"$GO" test -vet=off -c -o "$work/width" ./node/test/widthtest

messages() {
	name=$1
	shift
	bin/dormouse-bench speed --spawn "$work/dormouse" --profiles "$work/$name" --duration 1s "$@" >"$work/$name.log" 2>&1 &
	running="$running $!"
}

running=
messages send --only "Send from" --rounds 9
messages others --only "Update from|notification from" --rounds 4
messages cluster --only "3 nodes: Send from" --rounds 5 --sleepers 30000
(cd node/test/widthtest && "$work/width" -test.run '^$' -test.bench Width -test.benchtime 1x -program "$work/dormouse" \
	-sizes 20000 -nodes 1 -days 0 -only 'import|export|inventory|/measurement|/ui/devices$' -profiles "$work/jobs") >"$work/jobs.log" 2>&1 &

# The benchmarks also fail if they miss a goal, which is to be expected on a busy machine.
for process in $running $!; do
	wait "$process" || true
done
for name in send others cluster jobs; do
	if [ ! -d "$work/$name" ]; then
		cat "$work/$name.log" >&2
		exit 1
	fi
done
"$GO" tool pprof -proto -output "$1" "$work"/*/*.pprof
