# The Makefile in the top folder includes these targets, so run them from there. docs/internals/benchmarks.md has their methods.

### Benchmarks of messages
.PHONY: bench bench-nodes bench-stages bench-million bench-five-million bench-dataout report pulls scenario profile

## bench: Measures the CPU time per message, alternating with the last release or the
##   commit AGAINST (35 minutes). ONLY="Send|Update from" selects rows, ROUNDS=n
##   and SLEEPERS=n set the size, and PROFILES=folder saves CPU profiles. With
##   ARGS, it runs `make report` instead.
SPEED = bin/dormouse-bench speed --spawn bin/dormouse --duration 2s \
	$(if $(ROUNDS),--rounds $(ROUNDS)) $(if $(PROFILES),--profiles "$(PROFILES)")
ifeq ($(ARGS),)
bench: build
	against=$$(GO="$(GO)" .ci/build-release $(AGAINST)) && \
		$(SPEED) --against "$$against/dormouse" --only "$(ONLY)" $(if $(SLEEPERS),--sleepers $(SLEEPERS)) --json bin/speed.json
else
bench: report
endif

## profile: Records the CPU profile with which the programs are optimized (8 minutes).
profile: PGO = off
profile: build
	GO="$(GO)" bench/profile.sh $(PROFILE)

## bench-nodes: Compares the CPU time of a Send on 3, 5 and 9 nodes (or SIZES=3,5), with the
##   traffic between the nodes (5 minutes). ROUNDS=n and SLEEPERS=n set the size.
##   RATE=200 sets the Sends per second of each node, and compares with the last release.
SIZES ?= 3,5,9
bench-nodes: build
	bin/dormouse-bench speed --spawn "$(strip bin/dormouse $(NODE_FLAGS))" --cluster-sizes $(SIZES) --duration $(if $(RATE),10s,2s) \
		$(if $(RATE),--rate-per-node $(RATE) --against "$$(GO="$(GO)" .ci/build-release $(AGAINST))/dormouse") \
		--rounds $(or $(ROUNDS),3) --sleepers $(or $(SLEEPERS),20000) --json bin/speed-nodes.json $(ARGS)

## bench-stages: Prints each stage's share of the CPU time on three nodes with the settings of 16
##   cores (3 minutes). RATE=3000 sets the Sends per second of each node.
bench-stages: build
	rm -rf bin/stages
	GOMAXPROCS=16 bin/dormouse-bench speed --spawn bin/dormouse --cluster-sizes 3 --rate-per-node $(or $(RATE),3000) \
		--duration 20s --rounds 3 --sleepers $(or $(SLEEPERS),20000) --profiles bin/stages $(ARGS)
	$(GO) tool pprof -tags bin/stages/*program*

## bench-million: Compares a Send among a million sleeping devices (or SLEEPERS=n) with one
##   among 60 000 (20 minutes).
bench-million: build
	$(SPEED) --only Send --sleepers $(or $(SLEEPERS),1000000) --against bin/dormouse --against-sleepers 60000 --json bin/speed-million.json

## bench-five-million: Compares memory, disk space and the first response after kill -9 between a
##   million sleeping devices (or SLEEPERS=n) and five times as many (two hours).
AT_REST = bin/dormouse-bench run bench/scenario/examples/sleepers.yaml --spawn bin/dormouse
bench-five-million: build
	$(AT_REST) --devices $(or $(SLEEPERS),1000000) --json bin/sleepers-1x.json
	$(AT_REST) --devices $$((5 * $(or $(SLEEPERS),1000000))) --json bin/sleepers-5x.json
	bin/dormouse-bench compare bin/sleepers-1x.json bin/sleepers-5x.json --growth asleep.server.memory=5.5 \
		--growth asleep.server.disk=5.5 --growth crash.sleepers.update.first-answer=5.5

## bench-dataout: Compares data forwarding with the same load without subscribers (25 minutes).
##   ONLY=regexp selects cases, FOR=5s shortens them, and PROFILES=folder saves CPU
##   profiles.
bench-dataout: bin/dormouse
	DATAOUT_PROGRAM=$(abspath bin/dormouse) DATAOUT_FOR=$(FOR) DATAOUT_PROFILES=$(abspath $(PROFILES)) \
		$(GO) test -tags servers -vet=off -run '^$$' -bench 'Goals/$(if $(ONLY),^($(ONLY))$$)' -benchtime 1x -timeout 2h ./node/service/dataout/dataouttest

## report: Measures further kinds of exchanges, for this build only. ARGS="--million
##   --long" adds large fleets.
report: build
	bin/dormouse-bench report --spawn bin/dormouse --nodes 3 $(ARGS)
	$(GO) test -run '^$$' -bench . -benchmem ./node/transport/ingress

## pulls: Lets 1000 devices download firmware at once over each protocol. ONLY=coaps
##   selects one protocol.
pulls: build
	PULLS_BIN=$(abspath bin) $(GO) test -run '^$$' -bench 'Pulls/$(if $(ONLY),^$(ONLY)$$)' -benchtime 1x -timeout 15m ./node/transport/download

## scenario: Runs the load test SCENARIO (mixed) from bench/scenario/examples, and saves
##   its reports in bin.
SCENARIO ?= mixed
scenario: build
	bin/dormouse-bench run bench/scenario/examples/$(SCENARIO).yaml --spawn bin/dormouse \
		--json bin/$(SCENARIO).json --html bin/$(SCENARIO).html $(ARGS)

### Benchmarks of stored history
## SLEEPERS=n sets the number of devices, DTLS=1 encrypts the traffic, and NODE_FLAGS adds flags.
.PHONY: bench-aged aged-store bench-in-step bench-transfer bench-backup bench-restore bench-scrub bench-cold

## bench-aged: Compares a store of 100 000 devices and 400 days of history with a fresh store
##   (15 minutes). STORE=folder keeps or reuses the store,
##   ONLY="disk|send|lists|hour|slow|maintenance" selects parts, and FOR=5s
##   shortens them.
## aged-store: Only builds that store, in the folder STORE.
## bench-in-step: Lets 5000 devices send READINGS=3000 readings in step at INTERVALS="1m 15m"
##   while a time bucket is packed (25 minutes).
## bench-transfer: Joins and drains a node under load, on an aged store of MB=2000 megabytes,
##   and restarts a node that has missed MISSED=125000 Sends per shard (15 minutes).
##   STORE=folder keeps or reuses the store, and ONLY="move|reboot" selects parts.
## bench-backup: Measures full and incremental backups and restores, with 40 and 400 days of
##   history (15 minutes). It needs rclone, and takes MB and STORE as bench-transfer does.
## bench-recover: Deletes 1000 of 100 000 devices with a year of history, and recovers them from
##   a backup beside 500 Sends per second (15 minutes).
## bench-restore: Backs up six nodes with an aged store of MB=2000 megabytes, and restores the
##   backup onto one node, six and five (15 minutes). STORE=folder keeps or reuses
##   the store.
## bench-scrub: Scrubs three nodes with an aged store beside 500 Sends per second (15 minutes).
##   It takes MB and STORE as bench-transfer does.
## bench-together: Runs packing, a transfer, a backup and a scrub at once beside 500 Sends per
##   second. It takes MB and STORE as bench-transfer does.
## bench-cold: Restarts and kills nodes on a modelled cloud disk (45 minutes). STORE=folder keeps
##   or reuses the store, and ONLY="reads|restart|failover|million" selects parts.
AGED = $(GO) test ./node/test/agedtest -vet=off -run '^$$' -benchtime 1x -timeout 3h \
	$(if $(SLEEPERS),-devices $(SLEEPERS)) $(if $(DTLS),-dtls) -node-flags="$(NODE_FLAGS)"
bench-aged:
	$(AGED) -bench Aged -store="$(abspath $(STORE))" $(if $(ONLY),-only "$(ONLY)") $(if $(FOR),-for $(FOR))
aged-store:
	$(AGED) -bench Aged -store="$(abspath $(or $(STORE),bin/aged-store))" -only disk
bench-transfer:
	$(AGED) -bench 'Transfer/($(ONLY))' -store="$(abspath $(STORE))" $(if $(MB),-megabytes $(MB)) \
		$(if $(MISSED),-missed $(MISSED)) $(if $(RATE),-transfer-rate $(RATE))
bench-backup:
	$(AGED) -bench Backup -store="$(abspath $(STORE))" $(if $(MB),-megabytes $(MB))
.PHONY: bench-recover
bench-recover:
	$(AGED) -bench Recover
bench-cold:
	against=$$(GO="$(GO)" .ci/build-release $(AGAINST)) && \
		$(AGED) -bench 'Cold/($(ONLY))' -store="$(abspath $(STORE))" -against="$$(realpath "$$against/src")"
bench-scrub:
	$(AGED) -bench Scrub -store="$(abspath $(STORE))" $(if $(MB),-megabytes $(MB))
.PHONY: bench-together
bench-together:
	$(AGED) -bench Together -store="$(abspath $(STORE))" $(if $(MB),-megabytes $(MB))
bench-restore:
	$(AGED) -bench Restore -store="$(abspath $(STORE))" $(if $(MB),-megabytes $(MB))
bench-in-step:
	$(AGED) -bench InStep $(if $(READINGS),-readings $(READINGS)) $(if $(INTERVALS),-intervals "$(INTERVALS)")

## bench-history: Imports READINGS=1000 hourly readings of each of METERS=10000 meters from CSV and
##   Parquet, exports them, and compares that with PostgreSQL's COPY (5 minutes).
.PHONY: bench-history
bench-history: bin/dormouse
	$(GO) test ./node/test/historytest -tags servers -vet=off -run '^$$' -bench History -benchtime 1x -timeout 1h -program $(abspath $(SERVER)) \
		$(if $(METERS),-meters $(METERS)) $(if $(READINGS),-readings $(READINGS)) $(ARGS)

### Benchmarks of a node under load
## SLEEPERS=n sets the number of devices, and SERVER=path selects the program.
## NODE_CPU and BENCH_CPU select the processors of the node and of the load generator.
.PHONY: bench-herd bench-herd-cluster bench-overload bench-restart bench-failover bench-sends bench-costs bench-meters bench-gateways bench-resume bench-resume-cpu bench-resume-storm bench-tls

## bench-herd: Lets 100 000 sleeping devices send within 2 seconds, beside notifications, a
##   quiet tenant and a Read (6 minutes).
## bench-herd-cluster: Runs the same load on three nodes, which share all processors with the load
##   generator.
## bench-overload: Lets a million devices offer twice the node's maximum throughput, and then as
##   much as they can (30 minutes).
## bench-restart: Kills and restarts a node while a million devices offer twice its maximum
##   throughput (25 minutes).
## bench-failover: Kills one of three nodes for good while 300 000 devices send at the maximum
##   throughput (10 minutes).
## bench-sends: Lets a million devices send at 60 % of the maximum throughput for 30 minutes
##   (one hour in total).
## bench-costs: Measures the first Send after kill -9, and a Send that keeps an alarm open (5
##   minutes).
## bench-meters: Lets 100 000 meters upload 48 readings each, which must be stored within 5
##   minutes.
## bench-gateways: Compares a Send for one of a gateway's 1, 100 or 1000 end devices with the
##   Send of an ordinary device (10 minutes).
NODE_CPU  ?= 0
BENCH_CPU ?= 1
SERVER    ?= bin/dormouse
SLEEPING = --spawn "$(strip $(SERVER) $(NODE_FLAGS))" $(if $(SLEEPERS),--devices $(SLEEPERS)) --json bin/$(@:bench-%=%).json --html bin/$(@:bench-%=%).html $(ARGS)
bench-herd bench-overload bench-restart bench-sends bench-costs bench-meters bench-gateways: build
	taskset -c $(BENCH_CPU) bin/dormouse-bench run bench/scenario/examples/$(@:bench-%=%).yaml --spawn-cpu $(NODE_CPU) $(SLEEPING)
bench-herd-cluster: build
	bin/dormouse-bench run bench/scenario/examples/herd.yaml --nodes 3 $(SLEEPING)
bench-failover: build
	bin/dormouse-bench run bench/scenario/examples/failover.yaml --nodes 3 $(SLEEPING)

## bench-resume: Lets 100 000 devices without Connection ID wake up at new addresses, resume
##   their sessions and send (3 minutes).
## bench-resume-cpu: Compares the CPU time of resumed and full handshakes, with keys and with
##   certificates (3 minutes).
## bench-resume-storm: Lets 10 000 devices with certificates resume within 15 seconds at
##   --handshake-rate 1000 (1 minute).
## bench-tls: Measures the memory of 15 000 idle TLS connections, and UDP Updates beside
##   1000 more connections that do not read (3 minutes). CONNECTIONS=n sets the
##   size, whose default is lower if `ulimit -Hn` requires it.
CONNECTIONS ?= $(shell n=$$(( ($$(ulimit -Hn) - 1500) * 15 / 16 )); echo $$(( n < 15000 ? n : 15000 )))
bench-resume:       NODE_FLAGS = --dtls-resume always
bench-resume-storm: NODE_FLAGS = --dtls-resume always --handshake-rate 1000
bench-tls:          NODE_FLAGS = --max-tcp-connections $$((2 * $(CONNECTIONS)))
bench-tls:          override SLEEPERS = $(CONNECTIONS)
bench-resume bench-resume-cpu bench-resume-storm bench-tls: build
	taskset -c $(BENCH_CPU) bin/dormouse-bench run bench/scenario/examples/$(@:bench-%=%).yaml --spawn-cpu $(NODE_CPU) $(SLEEPING)

### Benchmarks of the API and the web interface
## FLEET is a million by default.
.PHONY: width nightly bulk pages bulk-operation million limited-million campaign-million rules-million consumption-export group-table apply-time attribute-search newest

## width: Times every list, export, import, bulk change and page with 2000, 20 000 and
##   200 000 devices (or FLEETS=2000,20000), on one node and on three (or NODES=1), and
##   prints the worst jobs first. ONLY=regexp selects jobs, and SERVER=path the program.
width: bin/dormouse
	$(GO) test ./node/test/widthtest -vet=off -run '^$$' -bench Width -benchtime 1x -timeout 0 -program $(abspath $(SERVER)) \
		$(if $(FLEETS),-sizes $(FLEETS)) $(if $(NODES),-nodes $(NODES)) $(if $(ONLY),-only '$(ONLY)') $(ARGS)

## nightly: Runs a schedule of recurring commands on 100 000 devices until it has a year
##   of runs, and times the lists (90 minutes).
nightly:
	$(GO) test ./node/test/nightlytest -vet=off -run '^$$' -bench Nightly -benchtime 1x -timeout 0 $(ARGS)

## bulk: Imports 100 000 devices from a file of 10 MB, imports them again, and deletes
##   them.
bulk:
	BULK=100000 $(GO) test -count=1 -v -run '^TestBulkRegistration$$' -timeout 30m ./node/app

## pages: Times each web page with 100 000 devices (or DEVICES=n).
DEVICES ?= 100000
pages:
	DEVICES=$(DEVICES) $(GO) test -count=1 -v -run '^Test(Page|Chart)Times$$' -timeout 30m ./node/test/browser

## bulk-operation: Times a bulk operation for 100 000 devices (or DEVICES=n), and its pages.
bulk-operation:
	DEVICES=$(DEVICES) $(GO) test -count=1 -v -run '^TestBulkTimes$$' -timeout 60m ./node/test/browser

## million: Times the web pages with FLEET devices, and the Updates that arrive while
##   pages are open.
FLEET ?= 1000000
million:
	FLEET=$(FLEET) $(GO) test -count=1 -v -run '^TestMillion$$' -timeout 60m ./node/test/browser

## limited-million: Times the list, the map and the groups among FLEET devices, for a user who is
##   limited to a tenth of them and for an unlimited user.
limited-million:
	FLEET=$(FLEET) $(GO) test -count=1 -v -run '^TestLimitedUserAmongAMillion$$' -timeout 90m ./node/test/browser

## campaign-million: Times a campaign for FLEET devices, its pages, and the Updates that arrive
##   meanwhile.
campaign-million:
	FLEET=$(FLEET) $(GO) test -count=1 -v -run '^TestCampaignTimes$$' -timeout 90m ./node/test/browser

## rules-million: Measures the evaluation of alarm rules over FLEET sleeping devices, and the
##   Updates that arrive meanwhile.
rules-million:
	FLEET=$(FLEET) $(GO) test -count=1 -v -run '^TestSweepTimes$$' -timeout 60m ./node/test/browser

## consumption-export: Measures the export of a month of half-hour readings from 100 000 meters (or
##   METERS=n) and from a tenth of them, on one core. RECENT=1 exports the last 31
##   days, of which the newest are not compacted yet.
METERS ?= 100000
consumption-export:
	METERS=$(METERS) RECENT=$(RECENT) $(GO) test -count=1 -v -run '^TestConsumptionExportTimes$$' -timeout 60m ./node/test/browser

## group-table: Times the table of groups for FLEET devices in 1000 groups (or
##   GROUPS_OF_FLEET=n), also for a user who is limited to a tenth of them.
GROUPS_OF_FLEET ?= 1000
group-table:
	FLEET=$(FLEET) GROUPS_OF_FLEET=$(GROUPS_OF_FLEET) $(GO) test -run '^$$' -bench GroupTable -benchtime 5x -timeout 60m ./node/service/fleet

## apply-time: Times dormouse apply for folders of 50 and 500 items.
apply-time:
	$(GO) test -run '^$$' -bench Apply -benchtime 3x ./node/cli/configfiles/configfilestest

## attribute-search: Times searches by attribute among FLEET devices, and prints the memory of the
##   search tables.
attribute-search:
	FLEET=$(FLEET) $(GO) test -run '^$$' -bench AttributeSearch -benchtime 5x -timeout 60m ./node/service/fleet

## newest: Compares reading the newest 100 measurements among a million values and among
##   a hundred million (or VALUES=n). PAGES=. adds the oldest 100, and those of
##   half an hour.
VALUES ?= 100000000
PAGES  ?= newest
newest:
	VALUES=$(VALUES) $(GO) test -run '^$$' -bench 'Growth/././$(PAGES)' -benchtime 51x -timeout 2h ./node/service/telemetry
