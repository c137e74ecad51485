#!/usr/bin/env bash
# Runs a three-node cluster on this machine's loopback interface, with its data in ./data/cluster.
# Press Ctrl-C to stop the nodes. The next start reuses the data.
#
#   DORMOUSE  the dormouse binary (default: bin/dormouse)
#   DIR       the directory for keys, data and logs (default: data/cluster)
#   Any arguments are passed to every node as flags.
set -eu
set -m # each node gets its own process group, so that Ctrl-C reaches only this script

cd "$(dirname "$0")/../.."
dormouse=${DORMOUSE:-bin/dormouse}
dir=${DIR:-data/cluster}
password=$dir/keys/admin.password
patience=60 # seconds to wait for a node to become ready
pids=

say() { printf '%s\n' "$*"; }

# These functions print the addresses and ports of node 1, 2 or 3.
http() { echo "127.0.0.1:808$1"; }
coap() { echo $((5773 + 10 * $1)); }
cluster() { echo "127.0.0.1:$((7936 + 10 * $1))"; }

stop() {
	trap - EXIT INT TERM
	for pid in $pids; do
		kill -TERM "$pid" 2>/dev/null || true
	done
	for pid in $pids; do
		wait "$pid" || true
	done
	say "Stopped. The data is in $dir."
	exit "${1:-0}"
}

fail() {
	say "$*" >&2
	stop 1
}

# keys creates the shared keys and the admin password at the first start.
keys() {
	mkdir -p "$dir"
	chmod 700 "$dir"
	[ -f "$dir/keys/cluster.key" ] || "$dormouse" certs init --dir "$dir/keys" --cluster-name local
	if [ ! -f "$dir/keys/seal.key" ]; then
		(umask 077 && od -An -N32 -v -tx1 /dev/urandom | tr -d ' \n' >"$dir/keys/seal.key")
	fi
	if [ ! -f "$password" ]; then
		(umask 077 && od -An -N12 -v -tx1 /dev/urandom | tr -d ' \n' >"$password")
	fi
	DORMOUSE_ADMIN_PASSWORD=$(cat "$password") # used by the nodes at their first start
	DORMOUSE_PASSWORD=$DORMOUSE_ADMIN_PASSWORD # used by dormouse commands
	export DORMOUSE_ADMIN_PASSWORD DORMOUSE_PASSWORD
}

start() {
	n=$1
	shift
	"$dormouse" --data "$dir/node-$n" --node "node-$n" --accept-unknown \
		--http "$(http "$n")" --coap "127.0.0.1:$(coap "$n")" --coaps "127.0.0.1:$(($(coap "$n") + 1))" \
		--bootstrap-coap "127.0.0.1:$(($(coap "$n") + 2))" --bootstrap-coaps "127.0.0.1:$(($(coap "$n") + 3))" --public-host 127.0.0.1 \
		--firmware-http "127.0.0.1:$((8763 + 10 * n))" --firmware-https "127.0.0.1:$((8764 + 10 * n))" \
		--cluster "$(cluster "$n")" --cluster-name local \
		--cluster-key-file "$dir/keys/cluster.key" --seal-key-file "$dir/keys/seal.key" \
		"$@" >>"$dir/node-$n.log" 2>&1 &
	pids="$pids $!"
}

# formed reports whether the given node sees three voters for every shard.
formed() {
	"$dormouse" shards --json --api "http://$(http "$1")" 2>/dev/null |
		tr '{' '\n' | awk '/"shard"/ {
			all++
			if (match($0, /"voters":\[[^]]*\]/) && split(substr($0, RSTART, RLENGTH), _, ",") == 3) three++
		} END { exit !(all > 1 && all == three) }'
}

serves() {
	if command -v curl >/dev/null 2>&1; then
		curl -fso /dev/null "http://$(http "$1")/readyz"
	else
		"$dormouse" members list --json --api "http://$(http "$1")" >/dev/null 2>&1
	fi
}

# ended prints why a node has exited, and stops the script.
ended() {
	why=$(tail -q -n 1 "$dir"/node-*.log | grep '^dormouse: ') || fail "A node has exited. The last lines of the logs are:
$(tail -n 3 "$dir"/node-*.log)"
	case $why in
	*"address already in use"*) why="$why
Another program, perhaps \`make run\`, is using the port. Stop that program first." ;;
	esac
	fail "A node has exited:
$why"
}

await() {
	tries=0
	until serves "$1" && formed "$1"; do
		for pid in $pids; do
			kill -0 "$pid" 2>/dev/null || ended
		done
		tries=$((tries + 1))
		[ "$tries" -lt $((patience * 2)) ] || fail "Node $1 is not ready after $patience s: see $dir/node-$1.log"
		sleep 0.5
	done
}

[ -x "$dormouse" ] || {
	say "The program $dormouse was not found. Run make build to build it." >&2
	exit 1
}
keys
trap 'stop 0' INT TERM
trap 'stop 1' EXIT
start 1 "$@"
start 2 --join "$(cluster 1),$(cluster 3)" "$@"
start 3 --join "$(cluster 1),$(cluster 2)" "$@"
say "Starting three nodes; their logs are node-1.log, node-2.log and node-3.log in $dir."
for n in 1 2 3; do
	await "$n"
done

export DORMOUSE_API="http://$(http 1)"
"$dormouse" members list
cat <<END

The three nodes are ready. You can send any request to any node:

  HTTP            http://$(http 1)  http://$(http 2)  http://$(http 3)
  CoAP, UDP       127.0.0.1:$(coap 1)  :$(coap 2)  :$(coap 3)
  CoAP, DTLS      127.0.0.1:$(($(coap 1) + 1))  :$(($(coap 2) + 1))  :$(($(coap 3) + 1))
  Bootstrap       127.0.0.1:$(($(coap 1) + 2))  :$(($(coap 2) + 2))  :$(($(coap 3) + 2)), with DTLS on the next port
  Firmware, HTTP  127.0.0.1:8773  :8783  :8793, with TLS on the next port

The administrator is management/admin. The password is in the file $password.
In another shell, set the password for dormouse commands and for curl -u "management/admin:\$DORMOUSE_PASSWORD":

  export DORMOUSE_PASSWORD=\$(cat $password)

  $dormouse members list          lists the nodes
  $dormouse shards                shows the leader and the replicas of each shard
  $dormouse-bench device -n 3 --server 127.0.0.1:$(coap 2)
  kill -9 ${pids##* }             kills the third node; the other two keep running

Press Ctrl-C to stop all three nodes.
END
wait || true
stop 0
